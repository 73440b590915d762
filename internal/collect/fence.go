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

const (
	// fenceWindow is how long the old member is observed while it runs next to the new cluster.
	fenceWindow = 2 * time.Second
	// fingerprintTimeout is how long a member of the new cluster may take to respond. It can take seconds on a busy machine.
	fingerprintTimeout = 20 * time.Second
	// removedExitTimeout is how long a removed member may take to exit after it starts.
	removedExitTimeout = 15 * time.Second
	// killTimeout is how long the old member may take to exit after it is killed.
	killTimeout = 30 * time.Second
	// fingerprintAttemptTimeout limits one attempt to read a fingerprint. Attempts are repeated until fingerprintTimeout.
	fingerprintAttemptTimeout = 5 * time.Second
	// oldMemberPollTimeout limits one poll of the old member. It is a fraction of fenceWindow, because a fenced member may not respond.
	oldMemberPollTimeout = 300 * time.Millisecond
	// peerRequestsTimeout limits the total time of the peer requests to one new member. The member logs each rejected request before it
	// responds, so a slow disk delays it.
	peerRequestsTimeout = 20 * time.Second
)

// FenceCheck restarts a member of the old cluster on its old data while all members of the new cluster are running. The old member must
// neither join the new cluster nor change it. The old member's host name is not registered on the network, because a new member may be
// using that name.
type FenceCheck struct {
	Site         harness.Site
	Old          *harness.Cluster
	Member       *harness.Member // the member of Old to restart
	Disk         harness.Disk    // holds Member's old data
	New          *harness.Cluster
	Version      string        // etcd version of both clusters, which is sent in peer requests
	StartTimeout time.Duration // timeout for starting the old member
	// MaxLeaseExpiries is the number of leases in the new cluster that may expire during the check. Each expiry that deletes keys adds a
	// revision.
	MaxLeaseExpiries int64
	// Removed indicates that Member was removed from a cluster that continues under its old ID.
	Removed bool
}

// Observe runs the check. It returns the restarted old member, which is stopped by then, and the evidence. The member is nil if it could
// not be started.
func (c FenceCheck) Observe(ctx context.Context) (oldMember *harness.Member, fence *verify.Fence, err error) {
	before := fingerprintCluster(ctx, c.New, nil)
	for i, m := range c.New.Members() {
		if before[i].errText != "" { // the old member has not started yet, so it cannot be the cause
			return nil, nil, fmt.Errorf("check fencing: read the state of %s: %s", m.Name(), before[i].errText)
		}
	}
	if oldMember, err = c.Member.Return(ctx, c.Site, c.Disk); err != nil {
		return nil, nil, err
	}
	fence = &verify.Fence{OldMember: c.Member.Name(), Removed: c.Removed, SetAside: c.Disk != c.Member.Disk()}
	if c.Removed {
		err = observeRemovedMember(ctx, oldMember, fence)
	} else {
		defer func() { err = errors.Join(err, kill(ctx, oldMember)) }()
		err = c.observeOldMember(ctx, oldMember, fence)
	}
	if err != nil {
		return oldMember, nil, err
	}
	after := fingerprintCluster(ctx, c.New, before)
	for i, m := range c.New.Members() {
		change := describeChange(before[i], after[i], c.MaxLeaseExpiries)
		result := verify.FenceAnswer{Member: m.Name(), Unchanged: change == "", Change: change}
		if !c.Removed {
			c.sendPeerRequests(ctx, m, &result)
		}
		fence.Answers = append(fence.Answers, result)
	}
	if ctx.Err() != nil { // a canceled request must not count as a member that did not respond
		return oldMember, nil, fmt.Errorf("check fencing: %w", context.Cause(ctx))
	}
	return oldMember, fence, nil
}

// kill kills the member, even if ctx is canceled.
func kill(ctx context.Context, m *harness.Member) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTimeout)
	defer cancel()
	_, err := m.Kill(ctx)
	return err
}

// fingerprint summarizes the state of a new member, which the old member must not change. A failure to respond is part of that state,
// because an old member that takes over can make a new member exit.
type fingerprint struct {
	reading harness.Reading
	hash    uint32
	errText string // why the member did not respond; empty if it responded
}

func (f fingerprint) String() string {
	if f.errText != "" {
		return "no response (" + f.errText + ")"
	}
	return fmt.Sprintf("member %s of cluster %s at revision %d with HashKV %d",
		f.reading.Member, f.reading.Cluster, f.reading.Revision, f.hash)
}

// describeChange describes the difference between two fingerprints of a member. It returns "" if the member responded and nothing changed,
// except that the revision may have advanced by up to maxNewRevisions.
func describeChange(before, after fingerprint, maxNewRevisions int64) string {
	expected := before
	if added := after.reading.Revision - before.reading.Revision; added > 0 && added <= maxNewRevisions {
		expected.reading.Revision = after.reading.Revision
	}
	if after == expected && after.errText == "" {
		return ""
	}
	return fmt.Sprintf("before: %s; after: %s", before, after)
}

// fingerprintCluster returns a fingerprint of each member. If earlier is not nil, each hash is computed at the revision of the member's
// earlier fingerprint, so that the two can be compared.
func fingerprintCluster(ctx context.Context, cluster *harness.Cluster, earlier []fingerprint) []fingerprint {
	fingerprints := make([]fingerprint, cluster.Size())
	for i, m := range cluster.Members() {
		var hashRevision int64
		if earlier != nil {
			hashRevision = earlier[i].reading.Revision
		}
		condition := await.Condition{Name: m.Name() + " to respond", Timeout: fingerprintTimeout}
		err := await.Until(ctx, condition, func(ctx context.Context) (err error) {
			fingerprints[i], err = fingerprintMember(ctx, m, hashRevision)
			return err
		})
		if err != nil {
			fingerprints[i].errText = err.Error()
		}
	}
	return fingerprints
}

// fingerprintMember returns the member's fingerprint, with the hash at hashRevision, or at the current revision if hashRevision is 0.
func fingerprintMember(ctx context.Context, m *harness.Member, hashRevision int64) (f fingerprint, err error) {
	ctx, cancel := context.WithTimeout(ctx, fingerprintAttemptTimeout)
	defer cancel()
	probe, err := m.Probe(ctx)
	if err != nil {
		return f, err
	}
	defer probe.Close()
	if f.reading, err = probe.Read(ctx, harness.Serializable); err != nil {
		return f, err
	}
	f.hash, _, err = probe.HashKV(ctx, cmp.Or(hashRevision, f.reading.Revision))
	return f, err
}

// observeOldMember waits until the old member responds on its peer port, which proves that it is running, and then polls its client port
// for fenceWindow.
//
// If the old cluster had a single member, that member has quorum on its own, so it elects itself and serves clients. It is then only
// required to keep the old cluster ID.
func (c FenceCheck) observeOldMember(ctx context.Context, m *harness.Member, fence *verify.Fence) error {
	peerPortUp := await.Condition{Name: "old member " + m.Name() + " to respond on its peer port", Timeout: c.StartTimeout}
	err := await.Until(ctx, peerPortUp, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		resp, err := m.AskAsPeer(ctx, c.Old.ID(), c.Version)
		fence.OldAnsweredAs = resp.As
		return err
	})
	if err != nil {
		return fmt.Errorf("check fencing: %w", err)
	}
	fence.SizeOne = c.Old.Size() == 1
	if fence.SizeOne {
		if err := m.AwaitReady(ctx, c.Old.ID(), c.StartTimeout); err != nil {
			return fmt.Errorf("check fencing: %w", err)
		}
	}
	probe, err := m.Probe(ctx)
	if err != nil {
		return fmt.Errorf("check fencing: %w", err)
	}
	defer probe.Close()
	start := time.Now()
	return await.Until(ctx, await.Condition{Name: "the fencing check to finish", Timeout: 10 * fenceWindow}, func(ctx context.Context) error {
		pollOldMember(ctx, probe, fence)
		fence.Observed = time.Since(start)
		if fence.Observed < fenceWindow {
			return fmt.Errorf("observed for %s so far", fence.Observed)
		}
		return nil
	})
}

// pollOldMember records whether the old member serves a read or reports a leader. A fenced member does neither.
func pollOldMember(ctx context.Context, probe *harness.Probe, fence *verify.Fence) {
	ctx, cancel := context.WithTimeout(ctx, oldMemberPollTimeout)
	defer cancel()
	if _, err := probe.Read(ctx, harness.Serializable); err == nil || errors.Is(err, harness.ErrForeignCluster) {
		fence.OldServed = true
	}
	if health, err := probe.Health(ctx); err == nil && health.Leader != 0 {
		fence.OldLed = true
	}
}

// sendPeerRequests sends peer requests to a new member, with the old cluster ID and, as a control, with the new ID. It stores the HTTP
// status codes in result. The status of a request that gets no response remains 0.
func (c FenceCheck) sendPeerRequests(ctx context.Context, m *harness.Member, result *verify.FenceAnswer) {
	ctx, cancel := context.WithTimeout(ctx, peerRequestsTimeout)
	defer cancel()
	if resp, err := m.AskAsPeer(ctx, c.Old.ID(), c.Version); err == nil {
		result.ToOldID = resp.Status
	}
	if resp, err := m.AskAsPeer(ctx, c.New.ID(), c.Version); err == nil {
		result.ToNewID = resp.Status
	}
	if resp, err := m.StreamAsPeer(ctx, c.Old.ID(), c.Version); err == nil {
		result.StreamToOldID = resp.Status
	}
	if resp, err := m.StreamAsPeer(ctx, c.New.ID(), c.Version); err == nil {
		result.StreamToNewID = resp.Status
	}
}

// observeRemovedMember waits for a removed member to exit, and kills it if it does not. It is expected to exit because its peers reject it
// with 410 Gone (server/etcdserver/api/rafthttp/http.go).
func observeRemovedMember(ctx context.Context, m *harness.Member, fence *verify.Fence) error {
	start := time.Now()
	waitCtx, cancel := context.WithTimeout(ctx, removedExitTimeout)
	defer cancel()
	_, err := m.Wait(waitCtx)
	fence.Observed = time.Since(start)
	fence.OldEnded = err == nil
	if !fence.OldEnded {
		if err := errors.Join(ctx.Err(), kill(ctx, m)); err != nil {
			return err
		}
	}
	fence.OldSaid, err = m.Said(ctx, harness.RemovedNotice)
	return err
}
