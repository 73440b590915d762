// Package readiness waits until a recovered cluster serves clients, and finds out why it does not.
package readiness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// ErrNotServing marks a cluster that does not work, for a reason of its own.
var ErrNotServing = errors.New("the restored cluster does not work")

// WaitLeader returns a probe of the first member that knows a leader.
func WaitLeader(ctx context.Context, cluster *harness.Cluster, within time.Duration) (*harness.Probe, error) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	go watchForStrangers(ctx, cluster, end)
	led, err := race(ctx, cluster.Members(), func(ctx context.Context, m *harness.Member) (*harness.Probe, error) {
		return m.AwaitLed(ctx, within)
	})
	if len(led) == 0 {
		return nil, err
	}
	for _, later := range led[1:] {
		later.Close()
	}
	return led[0], nil
}

// race tries all at the same time, and ends the others when one has succeeded. It returns the results, the first one first, and the errors.
func race[T, R any](ctx context.Context, all []T, try func(context.Context, T) (R, error)) (results []R, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failures := make([]error, len(all))
	var mu sync.Mutex
	var trying sync.WaitGroup
	for i, one := range all {
		trying.Go(func() {
			var result R
			if result, failures[i] = try(ctx, one); failures[i] == nil {
				mu.Lock()
				defer mu.Unlock()
				results = append(results, result)
				cancel()
			}
		})
	}
	trying.Wait()
	return results, errors.Join(failures...)
}

// AwaitRead waits for the first linearizable read.
func AwaitRead(ctx context.Context, first *harness.Probe, within time.Duration) error {
	return await.Until(ctx, await.Condition{Name: "first linearizable read", Interval: 10 * time.Millisecond, Timeout: within},
		func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_, err := first.Read(ctx, harness.Linearizable)
			if errors.Is(err, rpctypes.ErrPermissionDenied) {
				return await.Permanent(err)
			}
			return err
		})
}

// Key is the key of the first write that a run makes on a recovered cluster.
func Key(runID string) string { return "etcd-drill/canary/" + runID }

// Write waits until the cluster acknowledges the first write of this run.
func Write(ctx context.Context, probe *harness.Probe, runID string) (verify.Canary, error) {
	canary := verify.Canary{Key: ledger.Key(Key(runID))}
	err := await.Until(ctx, await.Condition{Name: "first acknowledged write", Interval: 10 * time.Millisecond, Timeout: time.Minute},
		func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			response, err := probe.Client().Put(ctx, string(canary.Key), runID)
			if errors.Is(err, rpctypes.ErrNoSpace) || errors.Is(err, rpctypes.ErrCorrupt) {
				return await.Permanent(
					fmt.Errorf("%w: the backup contains an alarm, and a restore keeps it; remove its cause, then run etcdctl alarm disarm", err),
				)
			}
			if err != nil {
				return err
			}
			canary.Acknowledged, canary.Revision = true, response.Header.Revision
			return nil
		})
	return canary, err
}

// AwaitShown waits until a serializable read on every member shows the write, and returns the names of the members that do. The error
// gives the reasons of the others.
func AwaitShown(ctx context.Context, cluster *harness.Cluster, canary verify.Canary, within time.Duration) ([]string, error) {
	members := cluster.Members()
	results := make([]error, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { results[i] = m.AwaitKey(ctx, string(canary.Key), canary.Revision, within) })
	}
	asking.Wait()
	var seenBy []string
	for i, m := range members {
		if results[i] == nil {
			seenBy = append(seenBy, m.Name())
		}
	}
	return seenBy, errors.Join(results...)
}
