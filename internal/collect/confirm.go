package collect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// ErrStalled indicates that a step missed its time limit for a reason that says nothing about etcd: a member's disk was stalled, or the
// step turned out to have succeeded later.
var ErrStalled = errors.New("the timeout proves nothing")

// controlLimit is how long a working cluster may take to commit the control write.
const controlLimit = 30 * time.Second

// Confirm runs a step that a working test cluster must complete within the step's own time limit. If the step times out, Confirm sends a
// control write and repeats the step once. The control write may take as long as limit, but at most 30 seconds.
//
// The error wraps await.ErrConfirmed if the write committed and the step timed out again, await.ErrUnconfirmed if the write did not commit,
// and ErrStalled if the timeout proves nothing. Other errors of the step are returned unchanged.
func Confirm(ctx context.Context, cluster *harness.Cluster, limit time.Duration, step func(context.Context) error) error {
	start := time.Now()
	var last error // the step's latest result
	attempt := func(ctx context.Context) error {
		if last = step(ctx); !TimedOut(last) {
			return nil
		}
		if errors.Is(last, context.DeadlineExceeded) {
			return last
		}
		return fmt.Errorf("%w: %w", context.DeadlineExceeded, last)
	}
	repeated := false
	err := await.Confirm(ctx, attempt, func(ctx context.Context) error {
		repeated = true
		if err := CheckDisks(ctx, cluster.Members()...); err != nil {
			return err
		}
		return commitControlWrite(ctx, cluster, min(limit, controlLimit))
	})
	switch {
	case err == nil && repeated && isDuplicate(last):
		return fmt.Errorf("%w because the change was applied after its time limit: %w", ErrStalled, last)
	case err == nil || errors.Is(last, ErrStalled):
		return last
	case await.Err(ctx) != nil || errors.Is(err, ErrStalled):
		return err
	}
	if stalled := CheckDisks(ctx, cluster.Members()...); stalled != nil {
		return fmt.Errorf("%w: %w", stalled, last)
	}
	if warning := commonestWarning(ctx, cluster.Members(), start); warning != "" {
		return fmt.Errorf("%w. %s", err, warning)
	}
	return err
}

// TimedOut reports whether err means that etcd did not do something in time, as opposed to an exit, a wrong response or a runtime failure.
func TimedOut(err error) bool {
	return transient.Is(err) && !errors.Is(err, harness.ErrRuntime) && !errors.As(err, new(*exitcause.ExitError))
}

// isDuplicate reports whether etcd rejected a membership change because it has already been made.
func isDuplicate(err error) bool {
	duplicates := []error{rpctypes.ErrPeerURLExist, rpctypes.ErrMemberNotFound, rpctypes.ErrMemberNotLearner}
	return slices.ContainsFunc(duplicates, func(duplicate error) bool { return errors.Is(err, duplicate) })
}

// commitControlWrite returns nil as soon as one of the members commits a write that changes nothing.
func commitControlWrite(ctx context.Context, cluster *harness.Cluster, limit time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, cluster.Size())
	var wg sync.WaitGroup
	for i, m := range cluster.Members() {
		wg.Go(func() {
			request := await.Request{Name: m.Name() + " to commit a write", Patience: limit}
			if errs[i] = await.Retry(ctx, request, func(ctx context.Context) error { return CommitNothing(ctx, m) }); errs[i] == nil {
				cancel()
			}
		})
	}
	wg.Wait()
	if slices.Contains(errs, nil) {
		return nil
	}
	return fmt.Errorf("no member committed a write within %s", limit)
}
