package runbook

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ReadRestoration determines which of the backups the runbook restored, and what else it did to the database. The backups are ordered
// from newest to oldest. It sets the Recovery's Restoration, Source and Plan.
func (r *Runner) ReadRestoration(ctx context.Context, backups []recovery.Source, layout harness.Layout) error {
	rec := r.recovery
	cluster := rec.Restored.Cluster
	record, backup, err := r.drill.Reader().Restoration(ctx, collect.RunningRestore{Members: cluster.Members(), Backups: backups})
	if err != nil {
		return err
	}
	rec.Restoration = &record
	rec.Source = backup
	rec.Plan = collect.ExternalPlan(cluster, layout, backup, record)
	return r.countKeys(ctx)
}

// countKeys records how many keys the cluster has, if those are fewer than the backup's.
func (r *Runner) countKeys(ctx context.Context) error {
	client, err := r.recovery.Restored.Members()[0].Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // every request has completed
	resp, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithCountOnly())
	if err != nil {
		return fmt.Errorf("count the remaining keys: %w", err)
	}
	remaining := resp.Count - 1 // without the drill's first write
	if total := r.recovery.Source.Keys; remaining < total {
		r.result.Deleted = total - remaining
		r.result.Left = remaining
	}
	return nil
}
