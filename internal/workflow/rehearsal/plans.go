package rehearsal

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// planSeed plans to restore only the first member and then add the others to it. It returns the same errors as Drill.Plan.
func planSeed(d *phase.Drill, source recovery.Source, down *phase.Down, token identity.Token) (recovery.Plan, error) {
	opts, err := d.RestoreOptions()
	if err != nil {
		return recovery.Plan{}, err
	}
	return d.SavePlan(recovery.NewSeedPlan(source, down.Layout(), token, opts...))
}

// planRestart plans to restart the victims of an outage on their own data.
func planRestart(d *phase.Drill, outage *phase.Outage) (recovery.Plan, error) {
	return d.SavePlan(recovery.NewRestartPlan(outage.Cluster.Layout(), outage.Victims, outage.Survivors, recovery.WithPlaces(d.Places())))
}

// confirmRepairs follows a plan that has restarted an outage's victims. If the fault has torn their WALs, it confirms the repairs.
func confirmRepairs(ctx context.Context, d *phase.Drill, outage *phase.Outage) error {
	if !outage.Traits().TearsWAL {
		return nil
	}
	return d.Confirm(ctx, outage.Cluster, outage.Heal)
}
