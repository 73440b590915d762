package collect

import (
	"context"
	"fmt"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Request returns the waiting policy for an idempotent request to a member: transient errors are retried while the member applies Raft
// entries. The subject completes the phrase "the ... of m1" in errors.
func Request(m *harness.Member, subject string) await.Request {
	return await.Request{
		Name:     fmt.Sprintf("the %s of %s", subject, m.Name()),
		RetryIf:  transient.Is,
		Progress: func(ctx context.Context) (uint64, error) { return appliedIndex(ctx, m) },
	}
}

func appliedIndex(ctx context.Context, m *harness.Member) (uint64, error) {
	health, err := m.Health(ctx)
	return health.Applied, err
}

// Dial is like Member.Dial, but repeats a login that times out or is interrupted by an election.
func Dial(ctx context.Context, m *harness.Member, opts ...harness.DialOption) (*clientv3.Client, error) {
	return await.Get(ctx, Request(m, "response"), func(ctx context.Context) (*clientv3.Client, error) { return m.Dial(ctx, opts...) })
}

// anyCluster is a harness.DialOption that accepts responses from any cluster.
func anyCluster(access *harness.Access) { access.Cluster = harness.AnyCluster }

// Health waits for the member to report its status.
func Health(ctx context.Context, m *harness.Member) (harness.Health, error) {
	return await.Get(ctx, Request(m, "status"), m.Health)
}

// untilExit returns a context that is canceled when the member exits, so that nothing waits for its response. A member's client does that
// by itself only for an unexpected exit, and neither for watches nor if it accepts any cluster. See harness.Member.Dial.
func untilExit(ctx context.Context, m *harness.Member) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		exit, waitErr := m.Wait(ctx)
		if waitErr == nil {
			cancel(&exitcause.ExitError{Process: m.Name(), Code: exit.Code, Output: m.LastLines(ctx, exitLogLines)})
			return
		}
		endpoint, err := m.Endpoint(ctx)
		if err != nil { // the runtime has lost the member, as when its pod is deleted
			cancel(waitErr)
			return
		}
		// The exit of a member that was started externally shows only at its port.
		if m.AwaitGone(ctx, endpoint.Client) == nil {
			cancel(fmt.Errorf("nothing is listening on %s", endpoint.Client))
		}
	}()
	return ctx, func() { cancel(nil) }
}

// untilQuorumExits returns a context that is canceled when too few of the members are running for quorum. The remaining members still
// respond, but every request that goes through Raft would time out.
func untilQuorumExits(ctx context.Context, cluster *harness.Cluster) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	var exits atomic.Int64
	for _, m := range cluster.Members() {
		go func() {
			memberCtx, release := untilExit(ctx, m)
			defer release()
			<-memberCtx.Done()
			if int(exits.Add(1)) > harness.TolerableLoss(cluster.Size()) {
				cancel(fmt.Errorf("too few members are running for quorum: %w", context.Cause(memberCtx)))
			}
		}()
	}
	return ctx, func() { cancel(nil) }
}

// exitLogLines is the number of log lines in the error for a member that has exited.
const exitLogLines = 5

// whileRunning calls read with the context of untilExit. If the member's exit interrupts read, the error describes the exit.
func whileRunning[T any](ctx context.Context, m *harness.Member, read func(context.Context) (T, error)) (T, error) {
	memberCtx, cancel := untilExit(ctx, m)
	defer cancel()
	result, err := read(memberCtx)
	if err != nil && ctx.Err() == nil && memberCtx.Err() != nil {
		err = context.Cause(memberCtx)
	}
	return result, err
}
