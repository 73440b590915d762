package main

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// drillFlags are what check and rehearse have in common.
type drillFlags struct {
	hostFlags
	verifyFlags
	output
	spec    drill.Spec
	out     string
	metrics string
	quiet   bool
	keep    drill.Keep
	timeout time.Duration

	rto, rpo, canaryAge time.Duration
	maxLost             int64
	goals               drill.Goals // those of them that were given

	table   bool             // the drills are shown in one table, each in a line
	skipped []report.Skipped // disasters that are not in it
	count   int              // how often the drills are repeated, see repeated; 0 for commands that do not repeat
}

func (d *drillFlags) add(flags *pflag.FlagSet, keep drill.Keep) {
	d.hostFlags.add(flags)
	durationVar(flags, &d.rto, "rto", 0, "fail if the restored cluster takes no write within this time, for example 60s")
	durationVar(flags, &d.rpo, "rpo", 0, "fail if the lost writes span more than this time; for check: if the backup is older")
	flags.StringVar(&d.spec.Runbook, "runbook", "", "program that recovers the cluster in place of etcd-drill; see docs/runbook.md")
	d.verifyFlags.add(flags)
	flags.StringVar(&d.out, "out", "", "folder for the report and its evidence; it must be empty (default: .drill/RUN)")
	flags.StringVar(&d.metrics, "metrics", "", "also write the result to this file, for the textfile collector of Prometheus' node exporter")
	d.output.add(flags)
	flags.BoolVar(&d.quiet, "quiet", false, "print the result and errors, and no progress")
	flags.Uint64Var(&d.spec.BumpRevision, "bump-revision", 0,
		"restore with this --bump-revision and --mark-compacted, so that watches of old revisions are cancelled")
	flags.BoolVar(&d.spec.TLS, "tls", false, "encrypt client and peer traffic with certificates made for the run")
	flags.BoolVar(&d.spec.SeparateWAL, "separate-wal", false, "keep the write-ahead log outside of the data directory (etcd's --wal-dir)")
	flags.Uint64Var(&d.spec.Seed, "seed", 0, "repeat the choices of an earlier run (default: random, printed in the report)")
	flags.StringVar((*string)(&d.keep), "keep", string(keep), "keep the data directories of test clusters: failed, all or none")
	durationVar(flags, &d.timeout, "timeout", 15*time.Minute, "give up after this time")
	advanced(flags, "bump-revision", "tls", "separate-wal", "seed", "keep", "timeout")
}

// settle checks the flags and completes the spec and the goals.
func (d *drillFlags) settle(flags *pflag.FlagSet) (err error) {
	if err := positive(d.timeout); err != nil {
		return err
	}
	// What an empty one asks for would silently not be done.
	for _, name := range []string{"restored", "against", "runbook", "canary", "out", "metrics", "verify"} {
		if flag := flags.Lookup(name); flag != nil && flag.Changed && flag.Value.String() == "" {
			return usage(fmt.Errorf("--%s is empty; is a variable in the command unset?", name))
		}
	}
	if flags.Changed("bump-revision") && d.spec.BumpRevision == 0 {
		return usage(errors.New("--bump-revision 0 changes nothing; give a number, usually 1000000000"))
	}
	if d.spec.Runbook != "" && d.spec.Runbook != drill.ByPeople {
		if err := d.settleRunbook(flags.Changed("runtime")); err != nil {
			return err
		}
	}
	if !flags.Changed("seed") {
		d.spec.Seed = drawSeed()
	}
	d.goals = drill.Goals{
		RTO:       ifGiven(flags, "rto", &d.rto),
		RPO:       ifGiven(flags, "rpo", &d.rpo),
		MaxLost:   ifGiven(flags, "max-lost", &d.maxLost),
		CanaryAge: ifGiven(flags, "canary-max-age", &d.canaryAge),
	}
	if err := d.goals.Check(); err != nil {
		return usage(err)
	}
	d.spec.Etcd, d.spec.RestoreEtcd, err = d.parse()
	return errors.Join(err, requireEmpty(d.out))
}

// settleRunbook refuses a runbook that cannot be run, and runs the members where it can reach them, unless another runtime was chosen.
func (d *drillFlags) settleRunbook(chosen bool) error {
	_, err := spec.RunbookProgram(d.spec.Runbook)
	switch {
	case err != nil:
		return usage(err)
	case chosen && (d.runtime == string(host.Docker) || d.runtime == string(host.Kube)):
		return usage(errors.New("--runbook works on plain processes; use --runtime process"))
	}
	d.runtime = string(host.Process)
	return nil
}

// ifGiven returns the value of a flag; nil if the flag was not set.
func ifGiven[T any](flags *pflag.FlagSet, name string, value *T) *T {
	if !flags.Changed(name) {
		return nil
	}
	return value
}

// positive refuses a --timeout in which nothing can be done.
func positive(timeout time.Duration) error {
	if timeout <= 0 {
		return usage(fmt.Errorf("--timeout %s: give more than 0s", timeout))
	}
	return nil
}

// drawSeed returns a seed that is short enough to be typed again.
func drawSeed() uint64 { return uint64(rand.Uint32()) }

// requireEmpty refuses a folder for the evidence that is not empty, before anything is made.
func requireEmpty(out string) error {
	if out == "" {
		return nil
	}
	entries, err := os.ReadDir(out)
	if errors.Is(err, syscall.ENOTDIR) {
		return usage(fmt.Errorf("--out %s is a file; name a folder", out))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read --out: %w", err)
	}
	if len(entries) > 0 {
		return usage(fmt.Errorf("--out %s is not empty (%s); name another folder", out, entries[0].Name()))
	}
	return nil
}
