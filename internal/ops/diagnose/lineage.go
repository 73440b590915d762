package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// This file decides whether the cluster continues a member's history, which rule 2 requires. IDs cannot tell, because members get the same
// ones again if they restart without their data, or are restored with the old token.
//
// Only what must be equal is compared: a key of the cluster that was last changed at or before the member's revision must be the same in
// the member's data.

// lineageGrace is the time that the comparison gets after Timeout, which silent members may have used up.
const lineageGrace = time.Second

// The reasons why a comparison cannot begin.
var (
	errNoLogin     = errors.New("authentication is enabled")
	errNoReference = errors.New("no other member responds at its client URL")
	errUnverified  = errors.New("its files were not read completely")
)

// Lineage is the result of comparing a member's data with the cluster's. It is the zero value if there is nothing to compare, because the
// member has no keys, or no cluster has reached its revision.
type Lineage struct {
	// Difference is the evidence that the histories differ.
	Difference string
	// IsShared is set if keys of the member's database were compared, and all are equal.
	IsShared bool
	// IsUndecided is set if the cluster has no key left that the member must have too.
	IsUndecided bool
	// Err is why the comparison did not run.
	Err error
}

// references returns the members that a member can be compared with, those that are known to have got farthest first.
func (c cluster) references() members {
	list := c.members.in(Serving)
	if !c.members.hasQuorum() {
		list = c.members.in(NoQuorum).remote()
	}
	list = list.voters().where(Member.responds)
	slices.SortStableFunc(list, func(a, b Member) int { return cmp.Compare(b.Revision, a.Revision) })
	return list
}

// compareLineages sets Lineages, and the stopped member's Lineage and SharedWith.
func (f *Facts) compareLineages(ctx context.Context, o Options) {
	c := f.cluster()
	if deadline, _ := ctx.Deadline(); !errors.Is(ctx.Err(), context.Canceled) {
		var cancel context.CancelFunc
		// The search for keys in a stopped member's database can take as long as its verification.
		ctx, cancel = context.WithDeadline(context.WithoutCancel(ctx), deadline.Add(lineageGrace+o.verifyTime))
		defer cancel()
	}
	f.Lineages = map[identity.MemberID]Lineage{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, m := range c.members.in(Corrupt, NoQuorum, Hung) {
		if revealsRevision := m.responds() || m.Local && m.answersPeers; !revealsRevision || !c.members.hasQuorum() {
			continue
		}
		wg.Go(func() {
			l := c.compareWith(ctx, o, c.references(), o.sampleOf(ctx, m))
			mu.Lock()
			defer mu.Unlock()
			f.Lineages[m.ID] = l
		})
	}
	if c.Host == nil || !c.Host.isAtRest() || !c.Host.Data.Holds.Writes && !c.members.local().is(Stopped) {
		return
	}
	s, holds := c.Host.Data.keys(), &f.Host.Data.Holds
	holds.Lineage = c.compareWith(ctx, o, c.references(), s)
	shrunk := c.members.where(func(m Member) bool { return m.runsAlone() && m.responds() && m.response.Cluster == c.Host.Data.Cluster })
	switch {
	case c.members.hasQuorum() && holds.Lineage.IsShared:
		holds.SharedWith = c.references()[0].ID
	case !c.members.hasQuorum() && len(shrunk) > 0 && c.compareWith(ctx, o, shrunk, s).IsShared:
		holds.SharedWith = shrunk[0].response.Status.Member
	}
}

// compareWith compares a sample with the first of the references.
func (c cluster) compareWith(ctx context.Context, o Options, references members, s sample) (l Lineage) {
	hasQuorum := c.members.hasQuorum()
	mayWork := hasQuorum || len(c.members.remote().voters().in(NoQuorum, Unreachable)) >= c.members.majority()
	needsLogin := c.members.in(Serving, NoQuorum).has(func(m Member) bool { return m.needsLogin })
	switch {
	case !mayWork && (len(references) == 0 || needsLogin): // there is nothing to read until a start has brought quorum back
		return Lineage{}
	case needsLogin && c.User == "":
		return Lineage{Err: errNoLogin}
	case len(references) == 0:
		return Lineage{Err: errNoReference}
	case s.err != nil:
		return Lineage{Err: s.err}
	}
	if references[0].response.Cluster != s.cluster { // the Raft logs are unrelated
		s.index = 0
	}
	err := o.read(ctx, references[0], func(client *clientv3.Client) error {
		reached, err := readPosition(ctx, client, hasQuorum)
		if err != nil {
			return err
		}
		if l = judgePositions(s.position, reached, hasQuorum); l.Difference == "" && reached.revision >= s.revision {
			l, err = compareKeys(ctx, client, s)
		}
		return err
	})
	if isDenied := errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrPermissionDenied); isDenied && !mayWork {
		return Lineage{}
	} else if err != nil {
		return Lineage{Err: err}
	}
	return l
}

// position is how far a member has got. Either figure is 0 if it is unknown.
type position struct {
	revision int64
	index    uint64 // of a Raft entry
}

// readPosition returns a running member's revision, and an index that includes the entry of that revision.
func readPosition(ctx context.Context, client *clientv3.Client, hasQuorum bool) (position, error) {
	options := []clientv3.OpOption{clientv3.WithCountOnly()}
	if !hasQuorum {
		options = append(options, clientv3.WithSerializable())
	}
	current, err := client.Get(ctx, "\x00", options...)
	if err != nil {
		return position{}, err
	}
	// The applied index would not do, because etcd raises it only after the entry's revision has become visible.
	status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	return position{revision: current.Header.Revision, index: status.GetRaftIndex()}, err
}

// judgePositions reports a difference if the cluster cannot have got from the member's position to its own. A Raft entry makes at most one
// revision, whereas a restore keeps or bumps the revision, and starts a new log. Without quorum, the cluster may lag behind the member.
func judgePositions(own, reached position, hasQuorum bool) Lineage {
	revisions := reached.revision - own.revision
	entries := int64(max(reached.index, own.index) - own.index)
	switch {
	case revisions < 0 && hasQuorum:
		return Lineage{Difference: fmt.Sprintf("it has reached revision %d, but the members with quorum only %d", own.revision, reached.revision)}
	case own.index > 0 && revisions > entries:
		return Lineage{Difference: fmt.Sprintf("the other members are further ahead in revisions (%d) than in Raft entries (%d), as after a "+
			"restore", revisions, entries)}
	}
	return Lineage{}
}

// compareKeys compares the member's sample, and one of the cluster's, with a member that has reached the sample's revision.
func compareKeys(ctx context.Context, kv clientv3.KV, s sample) (Lineage, error) {
	if len(s.keys) == 0 {
		return Lineage{}, nil
	}
	if s.find == nil {
		now, err := readKeys(ctx, kv, s.keys, 0)
		return judgeWAL(s.keys, now), err
	}
	l, err := compareKeysAt(ctx, kv, s, s.revision)
	if errors.Is(err, rpctypes.ErrCompacted) {
		return compareKeysAt(ctx, kv, s, 0)
	}
	return l, err
}

// compareKeysAt reads the cluster at the sample's revision, or at the current one if revision is 0.
func compareKeysAt(ctx context.Context, kv clientv3.KV, s sample, revision int64) (Lineage, error) {
	listed, _, err := listKeys(ctx, kv, revision, s.revision)
	if err != nil {
		return Lineage{}, err
	}
	listed = slices.DeleteFunc(listed, func(r record) bool {
		return slices.ContainsFunc(s.keys, func(own record) bool { return own.key == r.key })
	})
	own, err := s.find(ctx, listed)
	if err != nil {
		return Lineage{}, err
	}
	wanted := slices.Concat(s.keys, listed)
	var then []record
	if revision > 0 {
		if then, err = readKeys(ctx, kv, wanted, revision); err != nil {
			return Lineage{}, err
		}
	}
	now, err := readKeys(ctx, kv, wanted, 0)
	if err != nil {
		return Lineage{}, err
	}
	s.keys = slices.Concat(s.keys, own)
	return judgeKeys(s, now, then), nil
}

// judgeKeys compares a member's records with the cluster's, now and at the member's revision. then is nil if the cluster has compacted that
// revision. A key that has been changed or deleted since then proves nothing, unless the member has applied the deletions too.
func judgeKeys(s sample, now, then []record) Lineage {
	var compared, missing, different int
	sharesValue := false
	for i, own := range s.keys {
		expected := now[i]
		mustBeEqual := expected.exists() && expected.modified <= s.revision || !expected.exists() && s.isCurrent
		if then != nil {
			expected = then[i]
			mustBeEqual = true
		}
		sharesValue = sharesValue || own.exists() && (own.digest == expected.digest || own.digest == now[i].digest)
		if !mustBeEqual || !own.exists() && !expected.exists() {
			continue
		}
		compared++
		if !expected.exists() && !now[i].exists() {
			missing++
		} else if own != expected {
			different++
		}
	}
	switch {
	case missing > 0:
		return Lineage{Difference: fmt.Sprintf("the other members lack %d of %s compared", missing, count(compared, "key"))}
	case s.isOutvoted && sharesValue: // it is known to be corrupt, which explains a wrong value or revision
		return Lineage{}
	case different > 0:
		return Lineage{Difference: fmt.Sprintf("it differs from the other members in %d of %s compared", different, count(compared, "key"))}
	}
	return Lineage{IsShared: compared > 0, IsUndecided: compared == 0}
}

// judgeWAL compares the last writes in a WAL with the cluster's keys. A WAL has no revisions, so it cannot prove a difference. Keys that
// are gone leave the question open, unless the cluster still has one of the writes.
func judgeWAL(written, now []record) Lineage {
	for i, own := range written {
		if own.digest == now[i].digest {
			return Lineage{}
		}
	}
	return Lineage{IsUndecided: slices.Contains(now, record{})}
}

// isAhead reports whether the files on this host have got farther than the cluster with quorum. It needs no login.
func (c cluster) isAhead() bool {
	holds := c.Host.Data.Holds
	if !c.view.quorum || c.view.revision == 0 || !holds.Writes {
		return false
	}
	hasLaterEntries := holds.Index > c.view.applied && c.view.applied > 0
	isFarther := holds.Revision > c.view.revision || c.view.revision == 1
	return isFarther || hasLaterEntries && !c.hasSeparateFiles()
}

// isBehindRestore reports whether a member that waits for its first quorum is further ahead than the files on this host. It has applied no
// entries, so its revisions come from a restore that the files have missed.
func (c cluster) isBehindRestore() bool {
	revision := c.Host.Data.Holds.Revision
	return revision > 0 && c.restoredElsewhere().has(func(m Member) bool { return m.Revision > revision })
}

// lineageOf returns what is known about a member's history. A doubt counts only if the member has writes, and could be started or replaced.
func (c cluster) lineageOf(m Member) Lineage {
	l := c.Lineages[m.ID]
	doubtCounts := m.is(Stopped, Ahead) || c.members.hasQuorum() && !m.is(NoQuorum, Hung)
	if m.Local && c.Host.isAtRest() {
		l = c.Host.Data.Holds.Lineage
		doubtCounts = doubtCounts && c.Host.Data.Holds.Writes
	}
	if !doubtCounts {
		return Lineage{Difference: l.Difference}
	}
	return l
}

// objection returns why the cluster may not continue the member's history, or "".
func (l Lineage) objection() string {
	if l.IsUndecided {
		return "no key could be compared, because the other members have none left that it must have too"
	}
	return l.Difference
}

// markOwnHistories gives the state Ahead to the members that may have data that the cluster lacks, unless the user has chosen against it.
// A cluster of one, and one that has only been restored, keep their states, because rule 2 recognizes them without their keys.
func (c *cluster) markOwnHistories() {
	for i := range c.members {
		m := &c.members[i]
		objection := c.lineageOf(*m).objection()
		isStopped := m.Local && c.Host.isAtRest()
		switch isDeclared := c.isDeclaredLost(*m); {
		case m.is(Separate):
			hasOwnCluster := m.ownSize > 1 && m.Revision > 1 && !m.isWaiting && !c.awaitsPlan(*m)
			if hasOwnCluster && c.members.hasQuorum() && !isDeclared {
				m.State = Ahead
			}
		case isDeclared && m.responds() && (m.is(Ahead) || objection != ""):
			m.State = Corrupt
		case objection == "" || m.is(Ahead):
		case isStopped && c.hasSeparateFiles() && (len(c.Host.Data.List) == 1 || c.Host.Data.IsPristine || !c.members.hasQuorum()):
		case isDeclared:
			m.State = Lost
		default:
			m.State = Ahead
			m.Detail = objection
		}
	}
}

// unconfirmed returns the members that the advice would start or replace, although their keys could not be compared.
func (c cluster) unconfirmed() members {
	return c.members.where(func(m Member) bool {
		return c.lineageOf(m).Err != nil && !m.is(Ahead) && !c.isDeclaredLost(m)
	})
}
