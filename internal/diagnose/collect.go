package diagnose

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/probe"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

const (
	// Timeout limits a diagnosis. It leaves time for starting and printing within the documented 15 seconds.
	Timeout = 13 * time.Second
	// retryTime must remain for another look at a cluster whose state may be temporary. It covers one unanswered request.
	retryTime = 6 * time.Second
	// maxHashedBytes is the size of the largest database whose hash is requested. A member delays writes while it computes a hash.
	maxHashedBytes = 512 << 20
)

// Options specifies the cluster to diagnose.
type Options struct {
	Invocation
	// Local is the member on this host. It is the zero value if there is none.
	Local       node.Member
	Credentials probe.Credentials
	Worker      offline.Worker
	// SkipHashes omits the comparison of the members' data.
	SkipHashes bool
}

// Run diagnoses a cluster. When ctx is done, it decides on what it has seen so far. ctx must have a deadline.
func Run(ctx context.Context, o Options) Diagnosis {
	facts := Facts{Invocation: o.Invocation, Now: time.Now()}
	var examined func() *Host
	peerURLs, clientURLs := []string(nil), o.URLs
	if o.Local.DataDir != "" || len(o.Local.ClientURLs) > 0 {
		var host Host
		host, examined = examineHost(ctx, o)
		if len(o.URLs) == 0 || host.knows(o.URLs) {
			peerURLs, clientURLs = host.addresses()
			clientURLs = append(clientURLs, o.URLs...)
		}
	}
	for {
		facts.Responses = o.Credentials.Explore(ctx, peerURLs, clientURLs)
		if examined != nil {
			facts.Host = examined()
		}
		if len(facts.cluster().members) == 1 && facts.cluster().members[0].Local {
			facts.addCallers(ctx, o)
		}
		deadline, _ := ctx.Deadline()
		if !facts.cluster().mayBeTemporary() || time.Until(deadline) < retryTime || await.Pause(ctx, 500*time.Millisecond) != nil {
			break
		}
	}
	if !o.SkipHashes {
		facts.Hashes = readHashes(ctx, o, facts.cluster().members.in(Serving).where(Member.responds).voters())
	}
	return Decide(facts)
}

// addCallers looks for a larger cluster that lists the member on this host, whose own list has no other member.
func (f *Facts) addCallers(ctx context.Context, o Options) {
	responses := o.Credentials.Explore(ctx, o.Local.Callers(), nil)
	listsHost := false
	for _, r := range responses {
		listsHost = listsHost || len(r.List) > 1 && slices.ContainsFunc(r.List, f.Host.isAt)
	}
	for url, r := range responses {
		if _, known := f.Responses[url]; listsHost && !known {
			f.Responses[url] = r
		}
	}
}

// mayBeTemporary reports whether an election or a slow response could explain what was observed.
func (c cluster) mayBeTemporary() bool {
	running := c.members.in(Serving, NoQuorum).voters()
	isElecting := len(c.members.in(NoQuorum)) > 0 && len(running) >= c.members.majority()
	return isElecting || len(c.members.in(Silent, Hung, Unreachable)) > 0
}

// readHashes returns the hashes of the members that can be compared. A difference must show twice, so that a concurrent compaction
// cannot cause it.
func readHashes(ctx context.Context, o Options, list members) (hashes map[identity.MemberID]uint32) {
	list = list.where(func(m Member) bool { return m.response.Status.DBBytes <= maxHashedBytes })
	if len(list) < 2 {
		return nil
	}
	revision := list[0].Revision
	for _, m := range list {
		revision = min(revision, m.Revision)
	}
	for range 2 {
		said := make([]fetch.Said, len(list))
		var wg sync.WaitGroup
		for i, m := range list {
			target := fetch.Living{TLS: o.Credentials.Client, Login: o.Credentials.LoginFor(m.ClientURL)}
			if slices.Contains(o.URLs, m.ClientURL) {
				target.Login = o.Credentials.Login
			}
			wg.Go(func() { said[i] = target.Hashes(ctx, []fetch.MemberStatus{m.response.Status}, revision)[0] })
		}
		wg.Wait()
		said = slices.DeleteFunc(said, func(s fetch.Said) bool { return s.Fault != "" })
		hashes = map[identity.MemberID]uint32{}
		for _, s := range said {
			if s.From == said[0].From {
				hashes[s.Member.Member] = s.HashKV
			}
		}
		if !differ(hashes) {
			break
		}
	}
	return hashes
}

func differ(hashes map[identity.MemberID]uint32) bool {
	distinct := map[uint32]bool{}
	for _, hash := range hashes {
		distinct[hash] = true
	}
	return len(distinct) > 1
}
