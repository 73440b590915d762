// Package admin does what operators do with a cluster: compact, defragment, save snapshots, disarm alarms, enable authentication.
package admin

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

const (
	compactEvery    = time.Second
	defragmentEvery = 2 * time.Second
)

// StartMaintenance compacts the cluster regularly and defragments one member after the other, until the returned function is called. Errors are
// ignored, because members are expected to die.
func StartMaintenance(ctx context.Context, cluster *harness.Cluster) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	repeat := func(every time.Duration, do Task) {
		running.Go(func() {
			ticker := time.NewTicker(every)
			defer ticker.Stop()
			for turn := 0; ; turn++ {
				select {
				case <-ctx.Done():
					return
				case <-ticker.C:
					_ = onMember(ctx, cluster.Members()[turn%cluster.Size()], do) // the member may be down
				}
			}
		})
	}
	repeat(compactEvery, Compact)
	repeat(defragmentEvery, Defragment)
	return func() {
		cancel()
		running.Wait()
	}
}

// DefragmentAll defragments one member after the other.
func DefragmentAll(ctx context.Context, cluster *harness.Cluster) error {
	for _, m := range cluster.Members() {
		if err := onMember(ctx, m, Defragment); err != nil {
			return fmt.Errorf("defragment %s: %w", m.Name(), err)
		}
	}
	return nil
}

// onMember does the task on one member.
func onMember(ctx context.Context, m *harness.Member, do Task) error {
	client, err := m.Dial(ctx, harness.Patient)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // nobody uses it any more
	return do(ctx, client)
}
