package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// lookTimeout limits the first look at the member's files, which reads only a few pages.
const lookTimeout = 6 * time.Second

// errStalled means that the member's files were not read within lookTimeout. Both a stalled disk and an overloaded host cause that.
var errStalled = errors.New("reading them timed out")

// Begin starts work, which may block on a stalled disk regardless of its context. The returned function waits for the result, and reports
// false if ctx is done first.
func Begin[T any](ctx context.Context, work func() T) (wait func() (T, bool)) {
	done := make(chan T, 1)
	go func() { done <- work() }()
	return sync.OnceValues(func() (result T, ok bool) {
		select {
		case result = <-done:
			return result, true
		case <-ctx.Done():
		}
		select {
		case result = <-done:
			return result, true
		default:
			return result, false
		}
	})
}

// lookAtHost takes a first look at the member on this host.
func lookAtHost(ctx context.Context, o Options) Host {
	m := o.Local
	h := Host{
		Name:           m.Name,
		PeerURLs:       m.AdvertisedPeerURLs(),
		ClientURLs:     m.ClientURLs,
		ListenURLs:     m.ListenPeerURLs(),
		DataDir:        m.DataDir,
		WALDir:         m.WALDir,
		Commands:       m.Commands(),
		MissingTools:   missingTools(),
		HasAllSettings: m.Startup.IsComplete(),
		FilesOnly:      o.FilesOnly,
		Distribution:   o.Distribution,
	}
	h.Hostname, _ = os.Hostname() // without it, scripts refuse to run
	if account := m.Account(); account != nil {
		h.Owner = fmt.Sprintf("%d:%d", account.UID, account.GID)
	}
	configured := m.InitialCluster()
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		h.Configured = append(h.Configured, probe.Listed{Name: name, PeerURLs: configured[name]})
	}
	if m.DataDir != "" {
		lookCtx, cancel := context.WithTimeout(ctx, lookTimeout)
		defer cancel()
		var ok bool
		if h.Data, ok = Begin(lookCtx, func() Data { return lookAtMember(lookCtx, o, h.layout()) })(); !ok {
			h.Data.Err = errStalled
		}
	}
	return h
}

// verification reads the member's files completely, in the background. Its other fields are valid once done is closed.
type verification struct {
	done     chan struct{}
	data     Data
	versions []string // the etcd versions that the files record
}

// verifyFiles starts a verification, which may block on a stalled disk regardless of ctx.
func (h Host) verifyFiles(ctx context.Context, o Options) *verification {
	v := &verification{done: make(chan struct{})}
	go func() {
		defer close(v.done)
		if h.isAtRest() {
			h.Data, v.versions = h.Data.verify(ctx, h.layout(), o.Worker)
		}
		if h.hasSeenFiles() {
			h.Data.UnusedWAL = h.examineUnusedWAL()
		}
		v.data = h.Data
	}()
	return v
}

// examine checks the member's settings in the background, and returns a function that waits for that and for the verification.
func (h Host) examine(ctx context.Context, o Options, files *verification) func() *Host {
	m := o.Local
	problems := Begin(ctx, func() []node.Problem {
		return m.Check(ctx, node.Expected{Name: m.Name, PeerURLs: h.PeerURLs, HasPeers: true})
	})
	failure := Begin(ctx, func() (f node.Failure) {
		if !h.Data.Locked {
			f = m.LastFailure(ctx)
		}
		return f
	})
	supervisor := Begin(ctx, func() node.Supervisor { return m.Supervisor(ctx) })
	verified := Begin(ctx, func() Host { return h.withFiles(ctx, o, files) })
	return func() *Host {
		complete, ok := verified()
		if !ok {
			complete = h
			if d := h.Data; d.Holds.Writes && !d.Locked && len(d.List) == 0 { // only the WAL can show which cluster the files are from
				complete.Data.Err = errStalled
			}
		}
		settings, _ := problems()
		complete.Problems = slices.Concat(settings, complete.Problems)
		complete.Failure, _ = failure()
		complete.Supervisor, _ = supervisor()
		return complete.withOwnEntry(o.URLs)
	}
}

func (h Host) layout() datadir.Layout { return datadir.Layout{DataDir: h.DataDir, WALDir: h.WALDir} }

// hasSeenFiles reports whether the member's data directory is known, and could be examined.
func (h Host) hasSeenFiles() bool { return h.DataDir != "" && h.Data.Err == nil }

// isAtRest reports whether the member's files are known not to be in use.
func (h Host) isAtRest() bool { return h.hasSeenFiles() && !h.Data.Locked }

// withFiles waits for the verification, and compares a stopped member's files with its settings.
func (h Host) withFiles(ctx context.Context, o Options, files *verification) Host {
	isAtRest := h.isAtRest()
	<-files.done
	if h.Data = files.data; !isAtRest {
		return h
	}
	h.Problems = o.Local.CheckData(ctx, files.versions...)
	h.Version, _ = o.Local.Version(ctx) // it then remains unknown
	if !h.Data.HasDB && !h.Data.HasWAL {
		h.Problems = append(h.Problems, o.Local.CheckDirectories(false)...)
	}
	return h
}

// withOwnEntry takes the name and the addresses of a member without settings from its files. Files without a WAL have no member ID.
// If no running cluster is specified and they list one member, they are taken for a copy of that cluster.
func (h Host) withOwnEntry(clientURLs []string) *Host {
	if !h.FilesOnly {
		return &h
	}
	h.Name = h.Data.JoinsAt.Name
	h.PeerURLs = h.Data.JoinsAt.PeerURLs
	isAnonymous := h.Data.Member == 0 && h.Data.JoinsAs == "" && len(clientURLs) == 0
	for _, entry := range h.Data.List {
		if entry.ID == uint64(h.Data.Member) || isAnonymous && len(h.Data.List) == 1 {
			h.Name = cmp.Or(entry.Name, h.Name)
			h.PeerURLs = entry.PeerURLs
		}
	}
	return &h
}

// addresses returns the URLs at which the member on this host expects itself and its peers.
func (h Host) addresses() (peerURLs, clientURLs []string) {
	peerURLs = slices.Clone(h.PeerURLs)
	clientURLs = slices.Clone(h.ClientURLs)
	list := h.Data.List
	if len(list) <= 1 {
		list = slices.Concat(list, h.Configured)
	}
	for _, entry := range list {
		peerURLs = append(peerURLs, entry.PeerURLs...)
		clientURLs = append(clientURLs, entry.ClientURLs...)
	}
	return peerURLs, clientURLs
}

// knows reports whether one of the client URLs belongs to the member on this host or to a member that it lists.
func (h Host) knows(clientURLs []string) bool {
	_, known := h.addresses()
	return overlap(known, clientURLs) || overlap(h.Data.ListedURLs, clientURLs)
}

// peerURLsAt guesses peer URLs by combining each client URL's host with this member's peer port. A member that waits for its first leader
// responds only at its peer URL.
func (h Host) peerURLsAt(clientURLs []string) (peerURLs []string) {
	for _, peerURL := range h.PeerURLs {
		for _, clientURL := range clientURLs {
			own, ownErr := url.Parse(peerURL)
			other, otherErr := url.Parse(clientURL)
			if ownErr == nil && otherErr == nil {
				peerURLs = append(peerURLs, own.Scheme+"://"+net.JoinHostPort(other.Hostname(), own.Port()))
			}
		}
	}
	return peerURLs
}

// isAt reports whether an entry of a member list has this host's peer URL.
func (h Host) isAt(entry probe.Listed) bool { return overlap(entry.PeerURLs, h.PeerURLs) }

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(element string) bool { return slices.Contains(b, element) })
}
