package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/subprocess"
)

// verifyFlags name a program of the user that checks the recovered cluster.
type verifyFlags struct {
	program string
	within  time.Duration
}

func (v *verifyFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&v.program, "verify", "",
		"program of yours that also checks the recovered cluster; it gets ETCDCTL_ENDPOINTS and the other variables of etcdctl")
	durationVar(flags, &v.within, "verify-timeout", 5*time.Minute, "give up --verify after this time")
	advanced(flags, "verify-timeout")
}

// set has the drill run the program.
func (v *verifyFlags) set(opts *drill.Options) {
	if v.program != "" {
		opts.Verify, opts.VerifyWithin = v.run, v.within
	}
}

// find returns the program with its arguments. It takes what a runbook can be.
func (v *verifyFlags) find() ([]string, error) { return spec.ProgramOf("--verify", v.program) }

// keptLines is how much of the output the report shows.
const keptLines = 10

// run runs the program. Its etcdctl is that of the user, or else the one in this program.
func (v *verifyFlags) run(ctx context.Context, cluster drill.Recovered) (err error) {
	undecided := func(err error) error { return &drill.OwnCheckError{Err: err, Undecided: true} }
	words, err := v.find()
	if err != nil {
		return undecided(err)
	}
	programs, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return undecided(err)
	}
	defer os.RemoveAll(programs) //nolint:errcheck // links only
	if err := linked.Etcd().Install(programs); err != nil {
		return undecided(err)
	}
	command := exec.CommandContext(ctx, words[0], words[1:]...) //nolint:gosec // the user wants it to run
	command.Env = append(os.Environ(), "PATH="+os.Getenv("PATH")+string(os.PathListSeparator)+programs)
	command.Env = append(command.Env, cluster.Environment...)
	command.WaitDelay = time.Second
	subprocess.OwnGroup(command)
	printed, err := command.CombinedOutput()
	if err == nil {
		return nil
	}
	name := spec.BackupName(v.program)
	failed := &drill.OwnCheckError{Err: fmt.Errorf("%s: %w", name, err)}
	if lines := strings.Split(strings.TrimSpace(string(printed)), "\n"); len(printed) > 0 {
		failed.Output = lines[max(len(lines)-keptLines, 0):]
	}
	switch {
	case ctx.Err() != nil:
		failed.Err, failed.Undecided = fmt.Errorf("%s: %w", name, context.Cause(ctx)), true
	case command.ProcessState == nil: // it could not start
		failed.Undecided = true
	case command.ProcessState.ExitCode() > 0:
		failed.Err = fmt.Errorf("%s ended with code %d", name, command.ProcessState.ExitCode())
	}
	return failed
}
