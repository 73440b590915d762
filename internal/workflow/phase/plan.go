package phase

import (
	"fmt"
	"os"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Plan plans a restore from the backup with the given cluster token, and writes plan.txt to the run directory. See drill.Drill.Plan.
func (d *Drill) Plan(source recovery.Source, down *Down, token identity.Token) (recovery.Plan, error) {
	opts, err := d.RestoreOptions()
	if err != nil {
		return recovery.Plan{}, err
	}
	return d.SavePlan(recovery.NewPlan(source, down.Layout(), token, append(opts, recovery.WithBump(d.spec.BumpRevision))...))
}

// RefuseForeignBackup returns a usage error if the drill has no TLS, and the backup is not from one of its clusters. Such a backup may
// have secrets.
func (d *Drill) RefuseForeignBackup(source recovery.Source) error {
	if d.security != nil || len(source.Members) == 0 {
		return nil
	}
	for _, cluster := range d.clusters {
		if slices.ContainsFunc(cluster.Members(), func(m *harness.Member) bool { return slices.Contains(source.MemberIDs(), m.ID()) }) {
			return nil
		}
	}
	return problem.Next(spec.Usagef("%s is not from this drill, and other users of this machine could read it from members without TLS",
		source.Path), "Set Spec.TLS")
}

// RestoreOptions returns the options of every plan that restores a backup.
func (d *Drill) RestoreOptions() ([]recovery.PlanOption, error) {
	opts, err := spec.RestoreOptions(d.spec, d.Places(), d.restoreEtcd.Version)
	return append(opts, recovery.WithRestorer(d.restoreEtcd.Restorer)), err
}

// PlanForce plans to restart one member of the stopped cluster with --force-new-cluster.
func (d *Drill) PlanForce(down *Down, survivor string) (recovery.Plan, error) {
	return d.SavePlan(recovery.NewForcePlan(down.Layout(), survivor, recovery.WithPlaces(d.Places())))
}

// PlanReplace plans to replace the victims of an outage in which the cluster kept its quorum.
func (d *Drill) PlanReplace(outage *Outage) (recovery.Plan, error) {
	return d.SavePlan(recovery.NewReplacePlan(outage.Cluster.Layout(), outage.Victims, recovery.WithPlaces(d.Places())))
}

// SavePlan takes the results of a plan constructor and writes the plan to the run directory.
func (d *Drill) SavePlan(plan recovery.Plan, err error) (recovery.Plan, error) {
	if err != nil {
		return recovery.Plan{}, err
	}
	if err := os.WriteFile(d.folder.Plan(), []byte(spec.PlanText(plan)), 0o600); err != nil {
		return recovery.Plan{}, fmt.Errorf("write plan: %w", err)
	}
	return plan, d.events.Log(artifacts.PlanEvent(plan))
}
