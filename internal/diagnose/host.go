package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/datadir"
	"github.com/etcd-drill/etcd-drill/internal/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/probe"
	"github.com/etcd-drill/etcd-drill/internal/wal"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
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

// examineHost takes a first look at the member on this host. It verifies the member's files and settings in the background, and returns a
// function that waits for that.
func examineHost(ctx context.Context, o Options) (Host, func() *Host) {
	m := o.Local
	h := Host{
		Name:       m.Name,
		PeerURLs:   m.AdvertisedPeerURLs(),
		ClientURLs: m.ClientURLs,
		DataDir:    m.DataDir,
		WALDir:     m.WALDir,
		Commands:   m.Commands(),
	}
	h.Hostname, _ = os.Hostname() // without it, scripts refuse to run
	if account := m.Account(); account != nil {
		h.Owner = fmt.Sprintf("%d:%d", account.UID, account.GID)
	}
	configured := m.InitialCluster()
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		h.Configured = append(h.Configured, probe.Listed{Name: name, PeerURLs: configured[name]})
	}
	problems := Begin(ctx, func() []node.Problem {
		return m.Check(ctx, node.Expected{Name: m.Name, PeerURLs: h.PeerURLs, HasPeers: true})
	})
	layout := datadir.Layout{DataDir: m.DataDir, WALDir: m.WALDir}
	if m.DataDir != "" {
		lookCtx, cancel := context.WithTimeout(ctx, lookTimeout)
		defer cancel()
		var ok bool
		if h.Data, ok = Begin(lookCtx, func() Data { return lookAtMember(lookCtx, o, layout) })(); !ok {
			h.Data.Err = errStalled
		}
	}
	verified := Begin(ctx, func() Data { return h.Data.verify(ctx, layout, o.Worker) })
	return h, func() *Host {
		complete := h
		complete.Problems, _ = problems()
		if data, ok := verified(); ok {
			complete.Data = data
		}
		return &complete
	}
}

// lookAtMember is lookAtData, but opens no file of a member that responds. If that member's disk has stalled, this process could not exit.
func lookAtMember(ctx context.Context, o Options, layout datadir.Layout) (d Data) {
	askCtx, cancel := context.WithTimeout(ctx, lookTimeout/4)
	defer cancel()
	for _, peerURL := range o.Local.AdvertisedPeerURLs() {
		if s, err := o.Credentials.IdentifyPeer(askCtx, peerURL); err == nil {
			d = Data{Locked: true, HasDB: true, HasWAL: true, Member: identity.MemberID(s.Self.ID), Cluster: s.Cluster}
			for _, entry := range s.List {
				d.ListedURLs = append(d.ListedURLs, entry.ClientURLs...)
			}
		}
	}
	if !d.Locked {
		d = lookAtData(ctx, layout, o.Worker)
	}
	for _, dir := range []string{layout.DataDir, layout.WALDir} {
		var fs unix.Statfs_t
		if unix.Statfs(dir, &fs) == nil && fs.Blocks > 0 && fs.Bavail*uint64(fs.Bsize) < wal.FileBytes {
			d.Full = dir
		}
	}
	return d
}

// lookAtData reads what the member's files say about it, without verifying them.
func lookAtData(ctx context.Context, layout datadir.Layout, worker offline.Worker) (d Data) {
	status, err := datadir.Inspect(layout)
	if err == nil {
		err = datadir.CheckUnlocked(layout)
	}
	if d.Locked = errors.Is(err, datadir.ErrLocked); err != nil && !d.Locked {
		return Data{Err: err}
	}
	d.HasDB = status.DB != ""
	d.HasWAL = status.HasWAL
	d.Unfinished = len(status.Guards) > 0 || status.Pending != nil && status.Pending.Phase == datadir.Exchanging
	member, cluster := layout.WALOwner()
	d.Member = identity.MemberID(member)
	d.Cluster = identity.ClusterID(cluster)
	if !d.HasDB || d.Locked {
		return d
	}
	// An unreadable database leaves these fields empty, and verify finds out why.
	databases, _ := offline.Peek(ctx, worker, []string{status.DB})
	clientURLs, _ := offline.ClientURLs(ctx, worker, status.DB)
	for _, database := range databases {
		d.Revision = database.RestorePoint
		for _, m := range database.Members {
			d.List = append(d.List,
				probe.Listed{ID: uint64(m.ID), Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: clientURLs[m.ID], Learner: m.Learner})
		}
	}
	return d
}

// verify reads a stopped member's database and WAL completely.
func (d Data) verify(ctx context.Context, layout datadir.Layout, worker offline.Worker) Data {
	if d.Err != nil || d.Locked || !d.HasDB || !d.HasWAL {
		return d
	}
	examine := func(path string) (recovery.Source, error) { return offline.Examine(ctx, worker, path) }
	files, err := memberfiles.Read(memberfiles.At(layout.DataDir, layout.WALDir), examine)
	if err == nil {
		defer files.Close()
	}
	switch {
	case errors.Is(datadir.CheckUnlocked(layout), datadir.ErrLocked): // etcd has started meanwhile, and may have changed the files
	case err != nil:
		d.Err = err
	case files.WAL == nil, files.WALProblem() == "" && files.WAL.Last().Index == 0: // etcd has started without its data, and has received none
		d.HasWAL = false
	default:
		_, whyNoStart := files.WouldStart()
		if d.Damage = cmp.Or(files.WALProblem(), whyNoStart); files.WALProblem() == "" && files.Database.IsCorrupt() {
			d.Damage = "its database is corrupt"
		}
		reach := files.Reach()
		d.IntactDB = reach.HasDatabase && (reach.ToEnd != memberfiles.No || files.WALProblem() != "")
		d.Verified = d.Damage == "" && files.Database.IsIntact()
	}
	return d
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

// isAt reports whether an entry of a member list has this host's peer URL.
func (h Host) isAt(entry probe.Listed) bool { return overlap(entry.PeerURLs, h.PeerURLs) }

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(element string) bool { return slices.Contains(b, element) })
}
