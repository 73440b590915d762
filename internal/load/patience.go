package load

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Patience is the time within which a request must succeed to count as served, in every figure and expectation. It is the default of
// etcdctl's --command-timeout.
const Patience = 5 * time.Second

// errAbandoned is the result of a write for which a worker has stopped waiting before Patience was over.
var errAbandoned = fmt.Errorf("abandoned: %w", context.DeadlineExceeded)

// limitWrite returns the context for a write through a member. isConnected reports the state of its connection.
//
// A measured write gets Patience, because a slow write is not an outage. After Options.RequestTimeout, it is abandoned if the same member
// has acknowledged a later write. It was then probably forwarded to a leader that is gone, and waiting would only idle the worker. It is
// also abandoned if the member is not connected, or if a pause is waiting for it.
func (l *Load) limitWrite(ctx context.Context, target *member, isConnected func() bool) (context.Context, context.CancelFunc) {
	if !l.isMeasured.Load() {
		return context.WithTimeout(ctx, l.options.RequestTimeout)
	}
	sentAt := l.clock()
	ctx, cancel := context.WithTimeout(ctx, Patience)
	ctx, abandon := context.WithCancelCause(ctx)
	mayBeSlow := func() bool { return target.latestServedCall.Load() < sentAt && isConnected() }
	timer := time.AfterFunc(l.options.RequestTimeout, func() {
		for ctx.Err() == nil && mayBeSlow() && !l.pace.isPaused() {
			await.Sleep(ctx, standbyInterval)
		}
		abandon(errAbandoned)
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// hasServedSince reports whether a member has acknowledged a put that a worker sent after the given time of the clock.
func (l *Load) hasServedSince(since int64) bool {
	return slices.ContainsFunc(l.roster.list(), func(m *member) bool { return m.latestServedCall.Load() > since })
}
