package faults

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// commitTimeout is how long the survivors have to commit a write. It allows for several elections.
const commitTimeout = 10 * time.Second

// commitsWrite reports whether one of the survivors commits a write. A linearizable read does not show that, because it needs no disk.
func commitsWrite(ctx context.Context, o *Outage) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var committed atomic.Bool
	var wg sync.WaitGroup
	for _, name := range o.Survivors {
		m, err := o.cluster.Member(name)
		if err != nil {
			continue
		}
		request := await.Request{
			Name:         name + " to commit a write",
			Patience:     election.Allow(commitTimeout, electionTimeout(o.cluster)),
			RetryIf:      transient.Is,
			FirstAttempt: readTimeout,
		}
		wg.Go(func() {
			if await.Retry(ctx, request, func(ctx context.Context) error { return deleteNothing(ctx, m) }) == nil {
				committed.Store(true)
				cancel()
			}
		})
	}
	wg.Wait()
	return committed.Load()
}

// deleteNothing commits a Raft entry that changes no key and adds no revision.
func deleteNothing(ctx context.Context, m *harness.Member) error {
	probe, err := m.Probe(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	_, err = probe.Client().Delete(ctx, "etcd-drill-probe")
	if errors.Is(err, rpctypes.ErrCorrupt) { // during that alarm, etcd commits the request and then rejects it
		return nil
	}
	return err
}
