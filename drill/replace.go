package drill

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// procedure is a plan with the options that it needs.
type procedure struct {
	plan    recovery.Plan
	options []BootOption
}

// planner returns the procedure for a cluster that has been stopped.
type planner func(context.Context) (procedure, error)

// replaceCluster stops what the outage has left of the cluster, plans the recovery, and starts the new cluster. For a replay, it applies
// the members' WALs to the backup before it plans.
func (s *runState) replaceCluster(ctx context.Context, outage *Outage, method recovery.Route, plan planner) (err error) {
	d := s.drill
	rec := &s.recovery
	if method == recovery.RouteReplay {
		err = d.stopAndReplay(ctx, rec, outage)
	} else {
		rec.Down, err = d.StopAll(ctx, outage)
	}
	if err != nil {
		return err
	}
	p, err := plan(ctx)
	if err != nil {
		return err
	}
	rec.Plan = p.plan
	if rec.Restored, err = d.followChecked(ctx, rec.Plan, rec.Down.Cluster, p.options...); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

// planFromSpec is the planner that restores the recovery's backup as the spec describes.
func (s *runState) planFromSpec(context.Context) (procedure, error) {
	d := s.drill
	newPlan := d.Plan
	if d.spec.Route == recovery.RouteSeed {
		newPlan = d.PlanSeed
	}
	plan, err := newPlan(s.recovery.Source, s.recovery.Down, identity.FreshToken())
	return procedure{plan: plan}, err
}
