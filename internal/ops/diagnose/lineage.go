package diagnose

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// This file decides whether the cluster continues a member's history, which rule 2 requires. Members that restart without their data get
// the same IDs again, form a majority, and can reach any revision. Only the keys can tell.

// lineageGrace is the time that the comparison gets after Timeout, which silent members may have used up.
const lineageGrace = time.Second

// Lineage is the result of looking for a member's keys in the cluster. It is the zero value if nothing is missing, or the member has no
// readable keys.
type Lineage struct {
	// Lack describes what the cluster lacks. MayBeDeleted is set if clients may have deleted all of that since.
	Lack         string
	MayBeDeleted bool
	// Err is why the keys could not be compared.
	Err error
}

// compareLineages returns the values of Facts.Lineages and Holdings.Lineage.
func (c cluster) compareLineages(ctx context.Context, o Options) (running map[identity.MemberID]Lineage, stopped Lineage) {
	deadline, _ := ctx.Deadline()
	hasQuorum := c.members.hasQuorum()
	references := c.members.in(Serving).voters().where(Member.responds)
	if !hasQuorum {
		references = c.members.in(NoQuorum).voters().where(Member.responds).remote()
	}
	if len(references) == 0 || errors.Is(ctx.Err(), context.Canceled) || references[0].needsLogin && c.User == "" {
		return nil, Lineage{}
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline.Add(lineageGrace))
	defer cancel()
	compare := func(s sample, err error) (l Lineage) {
		if err == nil {
			err = o.read(ctx, references[0], func(kv clientv3.KV) (err error) {
				l, err = findIn(ctx, kv, s, hasQuorum)
				return err
			})
		}
		l.Err = err
		if !hasQuorum && (l.MayBeDeleted || err != nil) { // the member that was asked does not speak for the cluster
			return Lineage{}
		}
		return l
	}
	running = map[identity.MemberID]Lineage{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, m := range c.members.in(Corrupt, NoQuorum, Hung) {
		if !hasQuorum || !m.responds() && !(m.Local && m.answersPeers) {
			continue
		}
		wg.Go(func() {
			l := compare(o.sampleOf(ctx, m))
			mu.Lock()
			defer mu.Unlock()
			running[m.ID] = l
		})
	}
	if c.Host != nil && c.Host.isAtRest() && len(c.Host.Data.sample.keys) > 0 {
		stopped = compare(c.Host.Data.sample, nil)
	}
	wg.Wait()
	return running, stopped
}

// sampleOf samples a running member. One that does not serve clients reveals at most its revision.
func (o Options) sampleOf(ctx context.Context, m Member) (s sample, err error) {
	if !m.responds() {
		return sample{revision: o.Credentials.PeerRevision(ctx, m.PeerURLs[0])}, nil
	}
	err = o.read(ctx, m, func(kv clientv3.KV) (err error) {
		s, err = sampleMember(ctx, kv)
		return err
	})
	s.isCurrent = m.response.Quorum
	return s, err
}

// read calls use with a client that accepts responses only from the member.
func (o Options) read(ctx context.Context, m Member, use func(clientv3.KV) error) error {
	access := o.Credentials.Access(m.ClientURL, m.response.Cluster)
	access.Member = m.response.Status.Member
	access.Login = o.connection(m.ClientURL).Login
	client, err := harness.DialContext(ctx, m.ClientURL, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	return use(client)
}

// findIn looks for a sample in a different member. Without quorum, that member may lag behind the sample, which then shows nothing.
func findIn(ctx context.Context, kv clientv3.KV, s sample, hasQuorum bool) (Lineage, error) {
	options := []clientv3.OpOption{clientv3.WithCountOnly()}
	if !hasQuorum {
		options = append(options, clientv3.WithSerializable())
	}
	current, err := kv.Get(ctx, "\x00", options...)
	switch {
	case err != nil:
		return Lineage{}, err
	case s.revision > current.Header.Revision && hasQuorum:
		lack := fmt.Sprintf("it has reached revision %d, but the members with quorum only %d", s.revision, current.Header.Revision)
		return Lineage{Lack: lack}, nil
	case s.revision > current.Header.Revision:
		return Lineage{}, nil
	}
	now, err := readKeys(ctx, kv, s.keys, 0)
	if err != nil || s.revision == 0 {
		return judgeLineage(s.keys, now, nil), err
	}
	then, err := readKeys(ctx, kv, s.keys, s.revision)
	switch isCompacted := errors.Is(err, rpctypes.ErrCompacted); {
	case isCompacted && s.isCurrent: // it would have applied a client's deletion too
		return judgeLineage(s.keys, now, now), nil
	case isCompacted:
		return judgeLineage(s.keys, now, nil), nil
	}
	return judgeLineage(s.keys, now, then), err
}

// judgeLineage compares a member's keys with the cluster's records of them, now and at the member's revision. then is nil if the cluster
// has compacted that revision, or if it is unknown.
//
// A member is merely corrupt if it lacks keys, has them at other revisions, or has a few wrong values. Its replacement loses nothing.
func judgeLineage(keys, now, then []record) Lineage {
	var shared, changed, missing int
	for i, own := range keys {
		exists, existed := now[i].key != "", then != nil && then[i].key != ""
		isUpdated := then == nil && (own.created == 0 || now[i].created == own.created && now[i].modified > own.modified)
		switch {
		case own.key == "": // the member has listed the key, but cannot read it
		case exists && (now[i].digest == own.digest || isUpdated), existed && then[i].digest == own.digest:
			shared++
		case exists || existed:
			changed++
		default:
			missing++
		}
	}
	lack := fmt.Sprintf("the other members lack %d of %d keys that were compared", missing, len(keys))
	switch {
	case missing > 0 && then != nil:
		return Lineage{Lack: lack}
	case changed > max(shared, 1):
		return Lineage{Lack: fmt.Sprintf("the other members have different values for %d of %d keys that were compared", changed, len(keys)),
			MayBeDeleted: then == nil}
	case missing > 2*shared:
		return Lineage{Lack: lack + ", which clients may have deleted since", MayBeDeleted: true}
	}
	return Lineage{}
}

// lineageOf returns what is known about a member's keys.
func (c cluster) lineageOf(m Member) Lineage {
	if m.Local && c.Host.isAtRest() {
		return c.Host.Data.Holds.Lineage
	}
	return c.Lineages[m.ID]
}

// markOwnHistories gives the state Ahead to the members that may have data that the cluster lacks, unless the user has chosen against it.
// A cluster of one, and one that has only been restored, keep their states, because rule 2 recognizes them without their keys.
func (c *cluster) markOwnHistories() {
	for i := range c.members {
		m := &c.members[i]
		lack := c.lineageOf(*m).Lack
		isStopped := m.Local && c.Host.isAtRest()
		switch isDeclared := c.isDeclaredLost(*m); {
		case m.is(Separate):
			hasOwnCluster := m.ownSize > 1 && m.Revision > 1 && !m.isWaiting && !c.awaitsPlan(*m)
			if hasOwnCluster && c.members.hasQuorum() && !isDeclared {
				m.State = Ahead
			}
		case isDeclared && m.responds() && (m.is(Ahead) || lack != ""):
			m.State = Corrupt
		case lack == "" || m.is(Ahead):
		case isStopped && c.hasSeparateFiles() && (len(c.Host.Data.List) == 1 || c.Host.Data.IsPristine || !c.members.hasQuorum()):
		case isDeclared:
			m.State = Lost
		default:
			m.State = Ahead
			m.Detail = lack
		}
	}
}

// unconfirmed returns the members that the advice would start or replace, although their keys could not be compared.
func (c cluster) unconfirmed() members {
	return c.members.where(func(m Member) bool {
		return c.lineageOf(m).Err != nil && !m.is(NoQuorum, Hung) && !c.isDeclaredLost(m)
	})
}
