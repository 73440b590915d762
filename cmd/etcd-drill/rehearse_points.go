package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/workflow/schedule"
)

// The defaults for a crash point. A single writer makes the same writes in every run, so the member's files are nearly the same too.
const (
	crashPointKeys    = 200
	crashPointWorkers = 1
)

// crashPointSpec returns the rehearsal that crashes a member at --interrupt-at.
func (r *rehearseCommand) crashPointSpec(flags *pflag.FlagSet) (spec.Spec, error) {
	if err := r.validateInterrupt(flags); err != nil {
		return spec.Spec{}, err
	}
	s := r.spec
	if !flags.Changed("keys") {
		s.Keys = crashPointKeys
	}
	if !flags.Changed("workers") {
		s.Workers = crashPointWorkers
	}
	if err := setRecovery(&s, cmp.Or(r.recovery, "restart"), true); err != nil {
		return spec.Spec{}, err
	}
	return s, s.Check()
}

// pointsConfig returns the configuration for drawing crash points. They are parsed like a command that the user has typed, so the command
// that repeats a point cannot describe a different one.
func (r *rehearseCommand) pointsConfig(flags *pflag.FlagSet, machine explore.Machine) explore.Config {
	fixed := r.fixedArgs(flags)
	return explore.Config{
		Seed:    r.spec.Seed,
		Shard:   r.shard,
		Machine: machine,
		IsFixed: func(d explore.Dimension) bool { return flags.Changed(d.Name) },
		Parse: func(args []string) (spec.Spec, error) {
			specs, err := specsOf(r.proc, hunt.Case{Command: hunt.Command{Flags: hunt.NewFlags(slices.Concat(fixed, args))}})
			if err != nil {
				return spec.Spec{}, err
			}
			return specs[0], nil
		},
	}
}

// planSweep plans to record the file operations of --interrupt, and to crash the member at each of them.
func (r *rehearseCommand) planSweep(_ context.Context, flags *pflag.FlagSet) (plan, error) {
	if err := r.validateInterrupt(flags); err != nil {
		return plan{}, err
	}
	r.setExplorationDefaults(flags)
	recording, err := explore.NewRecording(r.pointsConfig(flags, explore.Machine{}))
	if err != nil {
		return plan{}, err
	}
	r.spec = recording.Spec // for the report of a sweep that cannot start
	prepare := func(e *exploration, _ explore.Machine) error {
		e.sweep = &report.Sweep{}
		return nil
	}
	return plan{run: func(ctx context.Context) error {
		return r.explore(ctx, flags, prepare, func(e *exploration) error { return e.sweepPoints(ctx, recording, r.shard) })
	}}, nil
}

// sweepPoints runs the recording, and then the shard's crash points.
func (e *exploration) sweepPoints(ctx context.Context, recording explore.Rehearsal, shard explore.Shard) error {
	outcomes, err := e.rehearsePoints(ctx, []explore.Rehearsal{recording})
	if err != nil {
		return err
	}
	recorded := outcomes[0].recorded
	if !recorded.Reached {
		return errors.New("no crash point was tested, because the operation did not complete even without a crash")
	}
	points, leftOut := explore.CrashPoints(recording, recorded.Operations)
	*e.sweep = report.Sweep{FileOperations: len(recorded.Operations), Points: len(points), WithoutData: leftOut}
	points = slices.DeleteFunc(points, func(r explore.Rehearsal) bool { return !shard.Has(r) })
	e.sweep.InShard = len(points)
	_, err = e.rehearsePoints(ctx, points)
	return err
}

// concurrentPoints returns the number of crash points to run at the same time. A point spends most of its time waiting for elections and
// leases.
func concurrentPoints() int {
	const perCore, limit = 3, 16
	return min(perCore*runtime.GOMAXPROCS(0), limit)
}

// rehearsePoints runs crash points concurrently, and records them in order. It returns an error only if no further rehearsal can run.
func (e *exploration) rehearsePoints(ctx context.Context, points []explore.Rehearsal) (outcomes []outcome, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	first := len(e.reports) + 1
	queue := make(chan int, len(points))
	finished := make([]chan outcome, len(points))
	for i := range points {
		queue <- i
		finished[i] = make(chan outcome, 1)
	}
	close(queue)
	for range concurrentPoints() {
		go func() {
			for i := range queue {
				finished[i] <- e.rehearsePoint(ctx, points[i], first+i)
			}
		}()
	}
	var total string
	if e.sweep != nil && first > 1 {
		total = fmt.Sprintf(" of %d", first+len(points)-1)
	}
	for i, point := range points { // after an error, this still waits until every point has cleaned up
		if ctx.Err() == nil {
			e.console.Begin(schedule.Position{}, fmt.Sprintf("rehearsal %d%s: %s", first+i, total, point.Spec.Title()))
		}
		o := <-finished[i]
		if recordErr := e.record(ctx, &o); recordErr != nil && err == nil {
			err = recordErr
			cancel(err)
		}
		outcomes = append(outcomes, o)
	}
	return outcomes, err
}

// maxPointAttempts is the number of runs in which a member gets the chance to reach a crash point, which can depend on timing.
const maxPointAttempts = 3

// rehearsePoint runs a crash point. It is safe for concurrent use.
func (e *exploration) rehearsePoint(ctx context.Context, point explore.Rehearsal, number int) (o outcome) {
	for attempt := 1; ctx.Err() == nil; attempt++ {
		opts := e.optionsFor(number)
		opts.Notify = nil
		opts.Progress = nil
		o = e.rehearse(ctx, point, opts)
		_ = artifacts.ReadJSON(artifacts.Folder(opts.Folder).FileOperations(), &o.recorded) // missing if the run ended earlier
		if !o.recorded.Missed || o.report.Result() != report.NoVerdict || o.err != nil || attempt == maxPointAttempts {
			return o
		}
		if err := filetree.RemoveAll(opts.Folder); err != nil {
			return outcome{err: err}
		}
	}
	return outcome{}
}
