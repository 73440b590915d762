package collect

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// fingerprint summarizes the state of a new member, which the old member must not change during the fencing check. An exit or a rejected
// request is part of that state, because an old member that takes over can cause either. Silence is not.
type fingerprint struct {
	reading harness.Reading
	hash    memberHash
	members string // see fingerprintInUse
	errText string // why the member has no fingerprint
}

func (f fingerprint) String() string {
	if f.errText != "" {
		return "no response (" + f.errText + ")"
	}
	if f.members != "" {
		return fmt.Sprintf("cluster %s with the members %s", f.reading.Cluster, f.members)
	}
	return fmt.Sprintf("member %s of cluster %s at revision %d with HashKV %d",
		f.reading.Member, f.reading.Cluster, f.reading.Revision, f.hash.value)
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

// fingerprintCluster returns a fingerprint of each new member. If earlier is not nil, each hash covers the same range as the member's
// earlier one. It returns an error if a running member does not respond, or has no such hash.
func (c FenceCheck) fingerprintCluster(ctx context.Context, earlier []fingerprint) ([]fingerprint, error) {
	fingerprints := make([]fingerprint, c.New.Size())
	for i, m := range c.New.Members() {
		var covered hashRange
		if earlier != nil {
			covered = earlier[i].hash.hashRange
		}
		memberCtx, cancel := untilExit(ctx, m)
		request := Request(m, "state")
		request.RetryIf = func(err error) bool { return !showsChange(err) && !errors.Is(err, rpctypes.ErrCompacted) }
		f, err := await.Get(memberCtx, request, func(ctx context.Context) (fingerprint, error) {
			if c.InUse {
				return c.fingerprintInUse(ctx, m)
			}
			return fingerprintMember(ctx, m, covered.to)
		})
		cancel()
		lostByRuntime := errors.Is(err, harness.ErrRuntime) && !errors.As(err, new(*exitcause.ExitError))
		provesNothing := lostByRuntime || errors.Is(err, await.ErrExpired) || errors.Is(err, rpctypes.ErrCompacted)
		switch {
		case err != nil && (ctx.Err() != nil || provesNothing):
			return nil, fmt.Errorf("check fencing: %w", err)
		case err != nil:
			f.errText = err.Error()
		case earlier != nil && f.hash.from != covered.from:
			return nil, fmt.Errorf("check fencing: %s was compacted during the check, so its hashes cannot be compared", m.Name())
		}
		fingerprints[i] = f
	}
	return fingerprints, nil
}

// showsChange reports whether err means that the member has a different identity, or has lost a revision or its users.
func showsChange(err error) bool {
	changes := []error{harness.ErrForeignCluster, harness.ErrOtherMember, rpctypes.ErrFutureRev, rpctypes.ErrPermissionDenied}
	return slices.ContainsFunc(changes, func(change error) bool { return errors.Is(err, change) })
}

// fingerprintMember returns the member's fingerprint, with the hash at hashRevision, or at the current revision if hashRevision is 0.
func fingerprintMember(ctx context.Context, m *harness.Member, hashRevision int64) (f fingerprint, err error) {
	probe, err := m.Probe(ctx)
	if err != nil {
		return f, err
	}
	defer probe.Close()
	if f.reading, err = probe.Read(ctx, harness.Serializable); err != nil {
		return f, err
	}
	if hashRevision == 0 || hashRevision == f.reading.Revision { // avoid a stored hash
		f.hash, err = hashAt(ctx, probe.Client(), 0)
		if err != nil || hashRevision == 0 || hashRevision == f.hash.to {
			return f, err
		}
	}
	f.hash, err = hashAt(ctx, probe.Client(), hashRevision)
	return f, err
}

// fingerprintInUse returns the part of a member's state that its clients have no reason to change: its cluster ID, and which members of the
// old and the new cluster it lists. Clients may add members of their own. It asks the peer port, because they may also change the users.
func (c FenceCheck) fingerprintInUse(ctx context.Context, m *harness.Member) (f fingerprint, err error) {
	answer, err := m.AskAsPeer(ctx, c.New.ID(), c.Version)
	if err != nil {
		return f, err
	}
	f.reading.Cluster = answer.As
	seats, err := peerMemberList(ctx, m)
	known := slices.Concat(MemberIDs(c.Old), MemberIDs(c.New))
	var listed []identity.MemberID
	for _, seat := range seats {
		if slices.Contains(known, seat.ID) {
			listed = append(listed, seat.ID)
		}
	}
	f.members = fmt.Sprint(listed)
	return f, err
}
