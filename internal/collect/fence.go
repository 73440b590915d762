package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// This file starts an old member beside a restored cluster. It must neither join that cluster nor change it.

// window is how long an old member is watched beside the new cluster.
const window = 2 * time.Second

// FenceCheck starts an old member on its old data beside the complete new cluster, without a network name.
type FenceCheck struct {
	Site    harness.Site
	Old     *harness.Cluster
	Member  *harness.Member // of the old cluster
	Disk    harness.Disk    // with its old data
	New     *harness.Cluster
	Version string        // of the etcd that both run, which members tell their peers
	Within  time.Duration // bounds the start of the old member
	// Ending is how many leases of the new cluster may end meanwhile. Each end that deletes keys makes a revision.
	Ending int64
	// Removed is set if the member was removed from a cluster that goes on under its old ID.
	Removed bool
}

// Observe observes both. The old member is killed before Observe returns it; it is nil if it did not start.
func (t FenceCheck) Observe(ctx context.Context) (returned *harness.Member, seen *verify.Fence, err error) {
	before := lookAtAll(ctx, t.New, nil)
	if returned, err = t.Member.Return(ctx, t.Site, t.Disk); err != nil {
		return nil, nil, err
	}
	seen = &verify.Fence{OldMember: t.Member.Name(), Removed: t.Removed, SetAside: t.Disk != t.Member.Disk()}
	if t.Removed {
		err = watchRemoved(ctx, returned, seen)
	} else {
		defer func() { err = errors.Join(err, kill(ctx, returned)) }()
		err = t.watchOld(ctx, returned, seen)
	}
	if err != nil {
		return returned, nil, err
	}
	after := lookAtAll(ctx, t.New, before)
	for i, m := range t.New.Members() {
		change := before[i].changeTo(after[i], t.Ending)
		seen.Answers = append(seen.Answers, verify.FenceAnswer{Member: m.Name(), Unchanged: change == "", Change: change})
		if !t.Removed {
			t.askBoth(ctx, m, &seen.Answers[i])
		}
	}
	return returned, seen, nil
}

// kill ends the old member, also after a cancellation.
func kill(ctx context.Context, returned *harness.Member) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
	defer cancel()
	_, err := returned.Kill(ctx)
	return err
}

// look is the state of a new member, which the old member must not change. It includes a failure to answer, because an old member that
// takes over can end a new one.
type look struct {
	reading harness.Reading
	hash    uint32
	failure string
}

func (l look) String() string {
	if l.failure != "" {
		return "no answer (" + l.failure + ")"
	}
	return fmt.Sprintf("member %s of cluster %s at revision %d with HashKV %d",
		l.reading.Member, l.reading.Cluster, l.reading.Revision, l.hash)
}

// changeTo describes how a later look differs; empty if it does not, or if only so many leases may have ended since.
func (l look) changeTo(later look, ending int64) string {
	same := later
	if ended := later.reading.Revision - l.reading.Revision; ended > 0 && ended <= ending {
		same.reading.Revision = l.reading.Revision
	}
	if l == same && later.failure == "" {
		return ""
	}
	return fmt.Sprintf("%s before, %s after", l, later)
}

// answersWithin is how long a member of the new cluster may take to answer. A busy machine needs seconds.
const answersWithin = 20 * time.Second

// lookAtAll looks at every member. A later look has the hash at the revision of the one before.
func lookAtAll(ctx context.Context, newCluster *harness.Cluster, before []look) []look {
	looks := make([]look, 0, newCluster.Size())
	for i, m := range newCluster.Members() {
		var seen look
		var at int64
		if before != nil {
			at = before[i].reading.Revision
		}
		err := await.Until(ctx, await.Condition{Name: m.Name() + " to answer", Timeout: answersWithin}, func(ctx context.Context) (err error) {
			seen, err = lookAt(ctx, m, at)
			return err
		})
		if err != nil {
			seen.failure = err.Error()
		}
		looks = append(looks, seen)
	}
	return looks
}

func lookAt(ctx context.Context, m *harness.Member, at int64) (seen look, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	probe, err := m.Probe(ctx)
	if err != nil {
		return seen, err
	}
	defer probe.Close()
	if seen.reading, err = probe.Read(ctx, harness.Serializable); err != nil {
		return seen, err
	}
	seen.hash, _, err = probe.HashKV(ctx, cmp.Or(at, seen.reading.Revision))
	return seen, err
}

// watchOld waits until the old member's peer port answers, which proves that it runs, and then observes its client port. The old member of
// a cluster of one leads itself and serves clients, so it must only have the old cluster ID.
func (t FenceCheck) watchOld(ctx context.Context, returned *harness.Member, seen *verify.Fence) error {
	err := await.Until(ctx, await.Condition{Name: "old " + returned.Name() + " at its peer port", Timeout: t.Within},
		func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			answer, err := returned.AskAsPeer(ctx, t.Old.ID(), t.Version)
			seen.OldAnsweredAs = answer.As
			return err
		})
	if err != nil {
		return fmt.Errorf("observe fence: %w", err)
	}
	if seen.SizeOne = t.Old.Size() == 1; seen.SizeOne {
		if err := returned.AwaitReady(ctx, t.Old.ID(), t.Within); err != nil {
			return fmt.Errorf("observe fence: %w", err)
		}
	}
	probe, err := returned.Probe(ctx)
	if err != nil {
		return fmt.Errorf("observe fence: %w", err)
	}
	defer probe.Close()
	start := time.Now()
	return await.Until(ctx, await.Condition{Name: "the end of the fence's window", Timeout: 10 * window},
		func(ctx context.Context) error {
			askOld(ctx, probe, seen)
			if seen.Observed = time.Since(start); seen.Observed < window {
				return fmt.Errorf("%s so far", seen.Observed)
			}
			return nil
		})
}

// askOld notes whether the old member serves a client or knows a leader. It must not.
func askOld(ctx context.Context, probe *harness.Probe, seen *verify.Fence) {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if _, err := probe.Read(ctx, harness.Serializable); err == nil || errors.Is(err, harness.ErrForeignCluster) {
		seen.OldServed = true
	}
	if health, err := probe.Health(ctx); err == nil && health.Leader != 0 {
		seen.OldLed = true
	}
}

// askBoth sends the new member a peer request under the old cluster ID and, as a control, one under the new. Without an answer the status
// is 0.
func (t FenceCheck) askBoth(ctx context.Context, m *harness.Member, answer *verify.FenceAnswer) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if toOld, err := m.AskAsPeer(ctx, t.Old.ID(), t.Version); err == nil {
		answer.ToOldID = toOld.Status
	}
	if toNew, err := m.AskAsPeer(ctx, t.New.ID(), t.Version); err == nil {
		answer.ToNewID = toNew.Status
	}
	if toOld, err := m.StreamAsPeer(ctx, t.Old.ID(), t.Version); err == nil {
		answer.StreamToOldID = toOld.Status
	}
	if toNew, err := m.StreamAsPeer(ctx, t.New.ID(), t.Version); err == nil {
		answer.StreamToNewID = toNew.Status
	}
}

// removedWithin bounds how long a removed member may run until its peers reject it.
const removedWithin = 15 * time.Second

// watchRemoved waits until a removed member exits by itself, and kills it otherwise. Its peers must reject it: they answer 410 Gone to a
// removed member (server/etcdserver/api/rafthttp/http.go).
func watchRemoved(ctx context.Context, returned *harness.Member, seen *verify.Fence) error {
	start := time.Now()
	waiting, cancel := context.WithTimeout(ctx, removedWithin)
	defer cancel()
	_, err := returned.Wait(waiting)
	seen.Observed, seen.OldEnded = time.Since(start), err == nil
	if !seen.OldEnded {
		if err := errors.Join(ctx.Err(), kill(ctx, returned)); err != nil {
			return err
		}
	}
	seen.OldSaid, err = returned.Said(ctx, harness.RemovedNotice)
	return err
}
