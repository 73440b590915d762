package drill

import (
	"fmt"
	"os"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Plan plans a restore from the backup with the given cluster token, and writes plan.txt to the run directory. The plan covers every member
// of the stopped cluster, or Spec.RestoreMembers members if that is set.
//
// The error wraps recovery.ErrTokenReused if the token has been used before, and recovery.ErrVersionRefused if the etcd version cannot
// start on the backup.
func (d *Drill) Plan(source recovery.Source, down *Down, token identity.Token) (recovery.Plan, error) {
	opts, err := d.restoreOptions()
	if err != nil {
		return recovery.Plan{}, err
	}
	return d.savePlan(recovery.NewPlan(source, down.Layout(), token, append(opts, recovery.WithBump(d.spec.BumpRevision))...))
}

// PlanSeed plans to restore only the first member and then add the others to it. It returns the same errors as Plan.
func (d *Drill) PlanSeed(source recovery.Source, down *Down, token identity.Token) (recovery.Plan, error) {
	opts, err := d.restoreOptions()
	if err != nil {
		return recovery.Plan{}, err
	}
	return d.savePlan(recovery.NewSeedPlan(source, down.Layout(), token, opts...))
}

// restoreOptions returns the options of every plan that restores a backup.
func (d *Drill) restoreOptions() ([]recovery.PlanOption, error) {
	opts, err := spec.RestoreOptions(d.spec, d.places(), d.restoreEtcd.Version)
	return append(opts, recovery.WithRestorer(d.restoreEtcd.Restorer)), err
}

// PlanForce plans to restart one member of the stopped cluster with --force-new-cluster.
func (d *Drill) PlanForce(down *Down, survivor string) (recovery.Plan, error) {
	return d.savePlan(recovery.NewForcePlan(down.Layout(), survivor, recovery.WithPlaces(d.places())))
}

// PlanReplace plans to replace the victims of an outage in which the cluster kept its quorum.
func (d *Drill) PlanReplace(outage *Outage) (recovery.Plan, error) {
	return d.savePlan(recovery.NewReplacePlan(outage.cluster.Layout(), outage.Victims, recovery.WithPlaces(d.places())))
}

// PlanRestart plans to restart the victims of an outage on their own data.
func (d *Drill) PlanRestart(outage *Outage) (recovery.Plan, error) {
	return d.savePlan(recovery.NewRestartPlan(outage.cluster.Layout(), outage.Victims, outage.Survivors, recovery.WithPlaces(d.places())))
}

// savePlan takes the results of a plan constructor and writes the plan to the run directory.
func (d *Drill) savePlan(plan recovery.Plan, err error) (recovery.Plan, error) {
	if err != nil {
		return recovery.Plan{}, err
	}
	if err := os.WriteFile(d.folder.Plan(), []byte(spec.PlanText(plan)), 0o600); err != nil {
		return recovery.Plan{}, fmt.Errorf("write plan: %w", err)
	}
	return plan, d.events.Emit(EventPlanned, "%s, cluster %s", plan.Route, plan.ClusterID)
}
