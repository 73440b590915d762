package phase

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// Procedure is a plan with the options that it needs.
type Procedure struct {
	Plan    recovery.Plan
	Options []BootOption
}

// planner returns the procedure for a cluster that has been stopped.
type planner func(context.Context) (Procedure, error)

// ReplaceCluster stops what the outage has left of the cluster, plans the recovery, and starts the new cluster. For a replay, it applies
// the members' WALs to the backup before it plans.
func (s *State) ReplaceCluster(ctx context.Context, outage *Outage, method recovery.Route, plan planner) (err error) {
	d := s.Drill
	rec := &s.Recovery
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
	rec.Plan = p.Plan
	if rec.Restored, err = d.FollowChecked(ctx, rec.Plan, rec.Down.Cluster, p.Options...); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}
