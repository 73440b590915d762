package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// durationFlags holds --duration and --shard.
type durationFlags struct {
	duration time.Duration
	shard    explore.Shard
}

func (d *durationFlags) add(flags *pflag.FlagSet) {
	durationVar(flags, &d.duration, "duration", 0,
		"run rehearsals with random settings for this duration (for example, 10m), stopping at the first failure")
	flags.Var(&d.shard, "shard", "run only shard I of N, so that CI jobs can split the rehearsals. Requires --duration")
	markAdvanced(flags, "shard")
}

const (
	// randomRehearsalTimeout is the default for --timeout with --duration. The rehearsals are short, and one that hangs must not
	// consume the whole duration.
	randomRehearsalTimeout = 5 * time.Minute
	// maxWithoutVerdict is the number of consecutive rehearsals without a verdict that ends the run. They probably have a common cause, such
	// as an etcd that does not start.
	maxWithoutVerdict = 5
)

// validateDuration checks the flags for --duration and sets their defaults.
func (r *rehearseCommand) validateDuration(flags *pflag.FlagSet) error {
	if !flags.Changed("duration") {
		return usage(errors.New("--shard requires --duration"))
	}
	if err := requirePositive("duration", r.duration); err != nil {
		return err
	}
	conflicting := []string{
		"count", "dry-run", "runbook", "backup-command", "disaster", "interrupt", "kubernetes", "kube-apiserver", "encryption-provider-config",
		"etcd-prefix", "metrics",
	}
	if name := firstGiven(flags, conflicting...); name != "" {
		return usage(fmt.Errorf("--duration cannot be used with --%s", name))
	}
	if r.recovery == recoveryAll {
		return usage(errors.New("--duration cannot be used with --recovery all. Omit --recovery to choose randomly from all methods"))
	}
	if !flags.Changed("timeout") {
		r.timeout = randomRehearsalTimeout
	}
	if flags.Changed("shard") && !flags.Changed("seed") { // the jobs must agree on the sequence without communicating
		year, month, day := time.Now().UTC().Date()
		r.spec.Seed = uint64(year*10000 + int(month)*100 + day) // the date as YYYYMMDD
	}
	return nil
}

// newExplorer returns an explorer that randomizes the settings that the user did not specify.
func (r *rehearseCommand) newExplorer(flags *pflag.FlagSet, machine explore.Machine) (*explore.Explorer, error) {
	// Drawn arguments are parsed like the user's, so the replay command cannot describe a different rehearsal.
	var drawn rehearseCommand
	drawnFlags := pflag.NewFlagSet("", pflag.ContinueOnError)
	drawn.addFlags(drawnFlags)
	parse := func(args []string) (drill.Spec, error) {
		drawn = *r
		if err := drawnFlags.Parse(args); err != nil {
			return drill.Spec{}, err
		}
		drawn.spec.Lose = faults.Target(drawn.lose)
		if err := setRecovery(&drawn.spec, drawn.recovery, true); err != nil {
			return drill.Spec{}, err
		}
		if r.goals.RTO != nil && keepsQuorum(drawn.spec) {
			return drill.Spec{}, errors.New("--rto requires a rehearsal that causes quorum loss. Remove --rto or use --lose quorum")
		}
		if reason := drawn.spec.Impossible(); reason != "" {
			return drill.Spec{}, errors.New(reason)
		}
		return drawn.spec, nil
	}
	isFixed := func(d explore.Dimension) bool {
		if d.Etcd {
			return r.spec.EtcdFlag(d.Name) != ""
		}
		return flags.Changed(d.Name)
	}
	explorer, err := explore.New(explore.Config{Seed: r.spec.Seed, Shard: r.shard, Machine: machine, IsFixed: isFixed, Parse: parse})
	if err != nil {
		return nil, usage(err)
	}
	return explorer, nil
}

// fixedArgs returns the user's flags that a replay needs.
func (r *rehearseCommand) fixedArgs(flags *pflag.FlagSet) (args []string) {
	if r.etcd != "" { // it may come from the environment
		args = append(args, "--etcd", r.etcd)
	}
	omitted := []string{"duration", "shard", "seed", "out", "quiet", "write-out", "keep", "runtime", "etcd", "etcd-flag"}
	flags.Visit(func(flag *pflag.Flag) {
		switch {
		case slices.Contains(omitted, flag.Name):
		case flag.NoOptDefVal != "": // a Boolean flag: --name if it is true, otherwise --name=false
			args = append(args, strings.TrimSuffix("--"+flag.Name+"="+flag.Value.String(), "="+flag.NoOptDefVal))
		default:
			args = append(args, "--"+flag.Name, flag.Value.String())
		}
	})
	for setting := range strings.FieldsSeq(r.spec.EtcdFlags) {
		args = append(args, "--etcd-flag", setting)
	}
	return args
}

// exploration is a run of rehearse --duration.
type exploration struct {
	*drillBatch
	explorer     *explore.Explorer
	replayPrefix []string // the part of the replay command that all rehearsals share

	reports        []report.Report
	replayCommands []string // the replay command for each report
	passed         []explore.Rehearsal
}

// runForDuration implements --duration.
func (r *rehearseCommand) runForDuration(ctx context.Context, flags *pflag.FlagSet) (err error) {
	start := time.Now()
	if err := r.validateDuration(flags); err != nil {
		return err
	}
	if _, err := r.newExplorer(flags, explore.Machine{}); err != nil { // report invalid flags before etcd is prepared
		return err
	}
	e := &exploration{drillBatch: &drillBatch{flags: &r.drillFlags, specs: []drill.Spec{r.spec}}}
	if r.script != "" {
		if _, err := r.scriptCommand(); err != nil {
			return e.reportNotStarted(ctx, err)
		}
	}
	if e.session, err = r.open(ctx, r.quiet); err != nil {
		return e.reportNotStarted(ctx, err)
	}
	defer func() { err = errors.Join(err, e.close()) }()
	machine, err := e.describeMachine(ctx, r.spec)
	if err == nil {
		e.explorer, err = r.newExplorer(flags, machine)
	}
	if err != nil {
		return e.reportNotStarted(ctx, err)
	}
	e.replayPrefix = append([]string{"etcd-drill", "rehearse", "--runtime", e.runtime.Name()}, r.fixedArgs(flags)...)
	err = e.runUntil(ctx, time.Now().Add(r.duration))
	e.console.pause()
	if len(e.reports) == 0 {
		return e.reportNotStarted(ctx, err)
	}
	summary := report.NewSummary(e.reports, time.Since(start), e.findLeftovers(ctx, e.reports))
	summary.Exploration = &report.Exploration{
		Seed:     r.spec.Seed,
		Shard:    r.shard.String(),
		Commands: e.replayCommands,
		Coverage: e.explorer.Coverage(e.passed),
	}
	e.publish(ctx, summary)
	return errors.Join(err, printResult(r.output, summary, report.WriteExploration), errorForResult(summary.Result()))
}

// describeMachine prepares etcd and returns what the rehearsals can use. It fails if the user's fault is not supported.
func (e *exploration) describeMachine(ctx context.Context, fixed drill.Spec) (machine explore.Machine, err error) {
	if machine.Abilities, err = e.runtime.Abilities(ctx); err != nil {
		return machine, err
	}
	if err := fixed.FaultTraits().Unable(machine.Abilities); err != nil {
		return machine, err
	}
	for _, etcd := range []string{fixed.Etcd, cmp.Or(fixed.RestoreEtcd, fixed.Etcd)} {
		prepared, err := e.runtime.Prepare(ctx, etcd)
		if err != nil {
			return machine, fmt.Errorf("%w: %w", drill.ErrNoEtcd, err)
		}
		machine.EtcdVersions = append(machine.EtcdVersions, prepared.Version)
	}
	return machine, nil
}

// runUntil runs rehearsals until one fails or the deadline has passed. It runs at least one, and lets the last one finish, because a
// rehearsal that is waiting for a stuck cluster is about to report a failure.
func (e *exploration) runUntil(ctx context.Context, deadline time.Time) error {
	withoutVerdict := 0
	for {
		result, err := e.rehearse(ctx, e.explorer.Next())
		if err != nil || result == report.Failed || !time.Now().Before(deadline) {
			return err
		}
		if withoutVerdict++; result == report.Passed {
			withoutVerdict = 0
		}
		if withoutVerdict == maxWithoutVerdict {
			return fmt.Errorf("stopped early, because %d rehearsals in a row had no verdict. See their reports for the cause", withoutVerdict)
		}
	}
}

// rehearse runs and prints one rehearsal. It returns an error only if no further rehearsal can run.
func (e *exploration) rehearse(ctx context.Context, rehearsal explore.Rehearsal) (report.Result, error) {
	start := time.Now()
	number := len(e.reports) + 1
	opts := e.optionsAt(position{number: number})
	if e.flags.out != "" {
		opts.Folder = filepath.Join(e.flags.out, strconv.Itoa(number))
	}
	e.flags.verifyFlags.apply(&opts)
	e.console.begin(position{number: number}, fmt.Sprintf("rehearsal %d: %s", number, rehearsal.Spec.Title()))
	timeoutCtx, cancel := context.WithTimeoutCause(ctx, e.flags.timeout, timeoutError(e.flags.timeout))
	defer cancel()
	result, err := drill.Rehearse(timeoutCtx, rehearsal.Spec, opts)
	if !hasStarted(result) {
		return report.NoVerdict, err
	}
	if ctx.Err() != nil && result.Result() == report.NoVerdict { // an interrupted rehearsal does not count
		return report.NoVerdict, cmp.Or(err, context.Cause(ctx))
	}
	args := slices.Concat(rehearsal.Args, []string{"--seed", strconv.FormatUint(rehearsal.Spec.Seed, 10)})
	e.reports = append(e.reports, result)
	e.replayCommands = append(e.replayCommands, shell.Join(slices.Concat(e.replayPrefix, args)...))
	if result.Result() == report.Passed {
		e.passed = append(e.passed, rehearsal)
	}
	err = markReported(err, result.Failure)
	if alreadyReported(err) && !errors.Is(err, drill.ErrNoEtcd) && !errors.Is(err, drill.ErrNoSpace) {
		err = nil // the next rehearsal may succeed
	}
	printErr := e.print(ctx, result, shell.Join(args...), time.Since(start))
	return result.Result(), errors.Join(err, context.Cause(ctx), printErr, e.discard(result))
}

// print prints one line for the latest rehearsal, and its report unless it passed.
func (e *exploration) print(ctx context.Context, result report.Report, drawnArgs string, elapsed time.Duration) error {
	if e.flags.json() {
		return nil
	}
	e.console.pause()
	err := report.WriteDrawn(wrapped(os.Stdout), len(e.reports), result.Result(), drawnArgs, elapsed, report.Style{Color: useColor(os.Stdout)})
	if err != nil || result.Result() == report.Passed {
		return err
	}
	return e.show(ctx, result, elapsed)
}

// discard keeps a long run from filling the disk. A rehearsal that passed keeps only its result, and one without a verdict keeps its
// evidence but not its data directories.
func (e *exploration) discard(result report.Report) (err error) {
	switch {
	case e.flags.keep == drill.KeepAll || result.Result() == report.Failed:
	case result.Result() == report.Passed:
		err = artifacts.Folder(result.Folder).KeepOnlyResult()
	default:
		for _, data := range drill.KeptData(result.Folder) {
			err = errors.Join(err, os.RemoveAll(data.Path))
		}
	}
	return err
}
