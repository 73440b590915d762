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
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// durationFlags holds --duration and the flags that require it.
type durationFlags struct {
	huntFlags
	duration time.Duration
	shard    explore.Shard
}

func (d *durationFlags) add(flags *pflag.FlagSet) {
	durationVar(flags, &d.duration, "duration", 0,
		"run rehearsals with random settings for this duration (for example, 10m), stopping at the first failure")
	flags.Var(&d.shard, "shard", "run only shard I of N, so that CI jobs can split the rehearsals. Requires --duration")
	markAdvanced(flags, "shard")
	d.huntFlags.add(flags)
}

// durationFlagNames returns the names of durationFlags.
func durationFlagNames() []string {
	return []string{"duration", "shard", "known", "keep-going", "shrink"}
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
		return usage(fmt.Errorf("--%s requires --duration", firstGiven(flags, durationFlagNames()...)))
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
	omitted := append(durationFlagNames(), "seed", "out", "quiet", "write-out", "keep", "runtime", "etcd", "etcd-flag")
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
	explorer   *explore.Explorer
	hunt       *hunt.Hunt
	keepGoing  bool
	sharedArgs []string // the arguments that all replay commands have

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
	e := &exploration{drillBatch: &drillBatch{flags: &r.drillFlags, specs: []drill.Spec{r.spec}}, keepGoing: r.keepGoing}
	if e.hunt, err = r.newHunt(flags); err != nil {
		return err
	}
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
	e.sharedArgs = slices.Concat(r.replayEnvironment(), []string{"--runtime", e.runtime.Name()}, r.fixedArgs(flags))
	err = e.runUntil(ctx, time.Now().Add(r.duration))
	replays := &replayer{exploration: e}
	if r.shrink > 0 && (err == nil || errors.Is(err, errNoVerdicts)) {
		err = errors.Join(err, e.hunt.Shrink(ctx, replays, r.shrink))
	}
	e.console.pause()
	if len(e.reports) == 0 {
		return e.reportNotStarted(ctx, err)
	}
	summary := report.NewSummary(e.reports, time.Since(start), e.findLeftovers(ctx, slices.Concat(e.reports, replays.runs)))
	summary.Exploration = &report.Exploration{
		Seed:     r.spec.Seed,
		Shard:    r.shard.String(),
		Commands: e.replayCommands,
		Coverage: e.explorer.Coverage(e.passed),
		Hunt:     e.hunt.Result(),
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

// errNoVerdicts ends a run after maxWithoutVerdict rehearsals.
var errNoVerdicts = fmt.Errorf("stopped early, because %d rehearsals in a row had no verdict. See their reports for the cause",
	maxWithoutVerdict)

// runUntil runs rehearsals until the deadline has passed or, without --keep-going, until one has a failure that is not known. It runs at
// least one, and lets the last one finish, because a rehearsal that is waiting for a stuck cluster is about to report a failure.
func (e *exploration) runUntil(ctx context.Context, deadline time.Time) error {
	for withoutVerdict := 0; withoutVerdict < maxWithoutVerdict; {
		result, class, err := e.rehearse(ctx, e.explorer.Next())
		stops := result == report.Failed && class != hunt.Known && !e.keepGoing
		if err != nil || stops || !time.Now().Before(deadline) {
			return err
		}
		if withoutVerdict++; result != report.NoVerdict {
			withoutVerdict = 0
		}
	}
	return errNoVerdicts
}

// rehearse runs and prints one rehearsal. It returns an error only if no further rehearsal can run.
func (e *exploration) rehearse(ctx context.Context, rehearsal explore.Rehearsal) (report.Result, hunt.Class, error) {
	start := time.Now()
	number := len(e.reports) + 1
	opts := e.optionsAt(position{number: number})
	if e.flags.out != "" {
		opts.Folder = filepath.Join(e.flags.out, strconv.Itoa(number))
	}
	e.console.begin(position{number: number}, fmt.Sprintf("rehearsal %d: %s", number, rehearsal.Spec.Title()))
	result, err := e.run(ctx, rehearsal.Spec, opts)
	if !hasStarted(result) || ctx.Err() != nil && result.Result() == report.NoVerdict { // an interrupted rehearsal does not count
		return report.NoVerdict, hunt.Clean, cmp.Or(err, context.Cause(ctx))
	}
	args := slices.Concat(rehearsal.Args, []string{"--seed", strconv.FormatUint(rehearsal.Spec.Seed, 10)})
	command := hunt.NewCommand(slices.Concat(e.sharedArgs, args))
	e.reports = append(e.reports, result)
	e.replayCommands = append(e.replayCommands, command.String())
	if result.Result() == report.Passed {
		e.passed = append(e.passed, rehearsal)
	}
	class, huntErr := e.hunt.Add(hunt.Rehearsal{Number: number, Command: command, Report: result})
	line := report.Drawn{Number: number, Result: result.Result(), Known: class == hunt.Known, Flags: shell.Join(args...)}
	line.Elapsed = time.Since(start)
	printErr := e.print(ctx, result, line, class == hunt.Fresh || result.Result() == report.NoVerdict)
	return result.Result(), class, errors.Join(err, context.Cause(ctx), huntErr, printErr, e.discard(result, class))
}

// run runs one rehearsal with the --timeout limit. It returns an error only if no further rehearsal can run.
func (e *exploration) run(ctx context.Context, spec drill.Spec, opts drill.Options) (report.Report, error) {
	e.flags.verifyFlags.apply(&opts)
	ctx, cancel := context.WithTimeoutCause(ctx, e.flags.timeout, timeoutError(e.flags.timeout))
	defer cancel()
	result, err := drill.Rehearse(ctx, spec, opts)
	if !hasStarted(result) {
		return result, err
	}
	err = markReported(err, result.Failure)
	if alreadyReported(err) && !errors.Is(err, drill.ErrNoEtcd) && !errors.Is(err, drill.ErrNoSpace) {
		err = nil // the next rehearsal may succeed
	}
	return result, err
}

// print prints one line for a rehearsal, and optionally its report.
func (e *exploration) print(ctx context.Context, result report.Report, line report.Drawn, withReport bool) error {
	if e.flags.json() {
		return nil
	}
	e.console.pause()
	if err := report.WriteDrawn(wrapped(os.Stdout), line, report.Style{Color: useColor(os.Stdout)}); err != nil || !withReport {
		return err
	}
	return e.show(ctx, result, line.Elapsed)
}

// discard keeps a long run from filling the disk. Only a rehearsal with a new failure keeps everything. One that has passed, or that
// repeats a failure, keeps only its result. The others keep their evidence, but not their data directories.
func (e *exploration) discard(result report.Report, class hunt.Class) (err error) {
	hasFailed := result.Result() == report.Failed
	switch {
	case e.flags.keep == drill.KeepAll || hasFailed && class == hunt.Fresh:
	case class == hunt.Clean || hasFailed && class == hunt.Repeated:
		err = artifacts.Folder(result.Folder).KeepOnlyResult()
	default:
		for _, data := range drill.KeptData(result.Folder) {
			err = errors.Join(err, os.RemoveAll(data.Path))
		}
	}
	return err
}
