package engine

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

// restart shuts down a member gracefully, and starts it with its planned build and flags. The member's disk and network faults end with its
// process, so restart injects them again when the member has caught up.
func (e *engine) restart(ctx context.Context, step scenario.Step, before *scenario.State) error {
	name := step.Target[0]
	inject := func(fault faults.Injury) error {
		return e.inject(ctx, scenario.Step{Verb: scenario.Inject, Fault: faults.New(fault, faults.All), Target: []string{name}}, before)
	}
	e.lanes.record(report.MemberChange{
		Member:  name,
		At:      time.Now(),
		State:   report.MemberFaulty,
		Faults:  []string{string(step.Verb)},
		Version: e.state.VersionOf(name),
	})
	injuries := e.injuries[name]
	for _, i := range injuries {
		if i.Traits().Bearable {
			continue
		}
		if err := i.Heal(ctx, i.victim); err != nil { // with a large delay, the shutdown could take minutes
			return err
		}
	}
	if err := inject(faults.Stop(faults.All).Injury()); err != nil {
		return err
	}
	if err := e.startMembers(ctx, []string{name}); err != nil || len(injuries) == 0 {
		return err
	}
	if err := e.blame(ctx, before, e.awaitReady(ctx, []string{name})); err != nil {
		return err
	}
	for _, i := range injuries {
		if err := inject(i.Injury); err != nil {
			return err
		}
	}
	return nil
}
