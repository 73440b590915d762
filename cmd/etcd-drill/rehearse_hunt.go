package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/workflow/schedule"
)

// huntFlags holds the flags that say what --duration, a sweep and --scenario do with a failure.
type huntFlags struct {
	keepGoing bool
	shrink    time.Duration
}

func (h *huntFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&h.keepGoing, "keep-going", false, "continue after a failure, and group equal findings. Requires --duration")
	durationVar(flags, &h.shrink, "shrink", 0,
		"look for the shortest reproduction of each finding, for up to 10m or the given time. Requires --duration, --interrupt or --scenario")
	flags.Lookup("shrink").NoOptDefVal = "10m"
	markAdvanced(flags, "keep-going", "shrink")
}

// newHunt validates the flags and the text of the --known file.
func (h *huntFlags) newHunt(flags *pflag.FlagSet, known string) (*hunt.Hunt, error) {
	if flags.Changed("shrink") {
		if err := requirePositive("shrink", h.shrink); err != nil {
			return nil, err
		}
	}
	entries, err := hunt.ParseKnown([]byte(known), func(name string) bool { return flags.Lookup(name) != nil })
	if err != nil {
		return nil, usage(fmt.Errorf("invalid --known: %w", err))
	}
	return hunt.New(entries), nil
}

// replayer runs the commands of --shrink in the session of an exploration.
type replayer struct {
	*exploration
	// runs holds the IDs of the replays, so that their resources can be looked for.
	runs []report.Report
}

// IsSetting implements hunt.Replayer. A sweep draws nothing, so only the user can have chosen its cluster size.
func (r *replayer) IsSetting(name string) bool {
	return explore.IsDrawn(name) && (r.sweep == nil || name != "members")
}

// IsValid implements hunt.Replayer. A command that selects no disaster runs both default rehearsals, which would take twice as long.
func (r *replayer) IsValid(c hunt.Case) bool {
	specs, err := specsOf(r.flags.proc, c)
	return err == nil && len(specs) == 1
}

// IsSame implements hunt.Replayer.
func (r *replayer) IsSame(a, b hunt.Case) bool {
	first, firstErr := specsOf(r.flags.proc, a)
	second, secondErr := specsOf(r.flags.proc, b)
	isSame := func(a, b spec.Spec) bool {
		a.Scenario = b.Scenario // the files differ in their settings, which the other fields have too
		return a == b
	}
	return firstErr == nil && secondErr == nil && slices.EqualFunc(first, second, isSame)
}

// specsOf returns the rehearsals that a user would get by typing the command.
func specsOf(proc *process, c hunt.Case) ([]spec.Spec, error) {
	r, flags, err := parseCase(proc, c)
	if err != nil {
		return nil, err
	}
	r.spec.Lose = loseTarget(r.lose)
	if c.Steps != nil {
		r.spec.Scenario = c.File()
		return []spec.Spec{r.spec}, r.spec.Check()
	}
	if _, err := r.selectMode(flags); err != nil {
		return nil, err
	}
	specs, err := r.specs(flags)
	if err != nil {
		return nil, err
	}
	return specs, r.checkMeasurable(specs)
}

// parseCase parses and validates the flags of a case.
func parseCase(proc *process, c hunt.Case) (*rehearseCommand, *pflag.FlagSet, error) {
	r := &rehearseCommand{}
	r.proc = proc
	r.spec = spec.DefaultSpec()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	r.addFlags(flags)
	if err := flags.Parse(c.Command.Args()); err != nil {
		return nil, nil, err
	}
	return r, flags, r.validate(flags)
}

// Replay implements hunt.Replayer.
func (r *replayer) Replay(ctx context.Context, c hunt.Case) (failures []hunt.Failure, err error) {
	specs, err := specsOf(r.flags.proc, c)
	if err != nil {
		return nil, err
	}
	command, _, err := parseCase(r.flags.proc, c)
	if err != nil {
		return nil, err
	}
	for _, spec := range specs {
		more, err := r.replayOne(ctx, spec, command.goals)
		if err != nil {
			return nil, err
		}
		failures = append(failures, more...)
	}
	return failures, nil
}

// replayOne runs a rehearsal and removes its run directory, so that it does not appear in the history.
func (r *replayer) replayOne(ctx context.Context, s spec.Spec, goals drill.Goals) ([]hunt.Failure, error) {
	r.console.Begin(schedule.Position{}, fmt.Sprintf("shrinking, run %d: %s", len(r.runs)+1, s.Title()))
	opts := r.optionsAt(schedule.Position{})
	opts.Keep = drill.KeepNone
	opts.Goals = goals
	if r.flags.out != "" {
		opts.Folder = filepath.Join(r.flags.out, "shrink")
	}
	s.Known = r.flags.spec.Known // the file may have been a pipe
	result, err := r.run(ctx, spec.WithOptionalProfile(s), opts)
	if !hasStarted(result) {
		return nil, errors.Join(err, context.Cause(ctx))
	}
	r.runs = append(r.runs, report.Report{RunID: result.RunID, Folder: result.Folder})
	failures := hunt.Failures(result)
	return failures, errors.Join(err, context.Cause(ctx), filetree.RemoveAll(result.Folder))
}
