// Package userscript runs the user's programs: runbooks, backup and restore commands, --verify and --app scripts, and the commands of
// observe and backup --upload. Script.Run is the only runner, and Kind lists the differences between them. The package also prepares their
// environment, and the environment, hints and solution for a game day.
package userscript

import (
	"cmp"
	"context"
	"errors"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/supervisor"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdarch"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// Script is a user's program with its environment.
type Script struct {
	Kind Kind
	// Host keeps the script's background processes. A Command has none.
	Host    *Host
	Command []string // the executable and its arguments
	Env     []string // in addition to the inherited variables
	Dir     string   // the working directory, or "" for that of this process
	// Scratch is a directory on the disk that the test gives the script, or "". Result.Limit is set if that disk has been full.
	Scratch string
	// Log is the file to which the output is appended, or "". Only the beginning and the end of a large log are kept.
	Log string
	// Masker is the run's, or nil. It masks the output, and learns the secrets of the command and its environment.
	Masker *secret.Masker
	// StandIns refuse the script's commands for real hosts.
	StandIns StandIns
	// Step, if not nil, is called with the name of each step that the script announces, up to maxSteps times.
	Step func(name string)
	// The standard streams of a Command. A nil file is /dev/null.
	Stdin  *os.File
	Stdout *os.File
	Stderr *os.File
}

// outputGrace is how long a Check's children may keep running after it has exited, for example to let tee finish.
const outputGrace = time.Second

// Run runs the script, and returns once it has exited and its output is in the log. A non-zero exit code is not an error.
//
// When the context is done, all of the script's processes get SIGTERM, and SIGKILL after supervisor.Grace. The error is then the context's
// cause, and the result is still valid. A refusal stops the script too, and is then the error.
func (s Script) Run(ctx context.Context) (result Result, err error) {
	err = s.StandIns.around(ctx, s.Command, s.Env, func(ctx context.Context, env []string) (err error) {
		s.Env = env
		result, err = s.run(ctx)
		return err
	})
	return result, err
}

func (s Script) run(ctx context.Context) (result Result, err error) {
	if ctx.Err() != nil {
		return Result{}, context.Cause(ctx)
	}
	rules := s.Kind.rules()
	var output *capture
	if !rules.isDirect {
		if output, err = s.startCapture(); err != nil {
			return Result{}, err
		}
		s.Stdout = output.pipe
		s.Stderr = output.pipe
	}
	fullDisk := watchDisk(ctx, s.Scratch)
	result.Exit, err = s.execute(ctx)
	if output != nil {
		result.output, result.Steps = output.finish()
	}
	result.Limit = cmp.Or(fullDisk(), result.loggedLimit(rules))
	return result, err
}

// execute starts the script and waits for it. It then deals with the background processes.
func (s Script) execute(ctx context.Context) (supervisor.Exit, error) {
	program, err := s.start()
	if err != nil {
		return supervisor.Exit{}, err
	}
	keepRunning := context.AfterFunc(ctx, program.Terminate)
	exit, err := s.Host.wait(program)
	if !keepRunning() || err != nil {
		if err = errors.Join(err, program.Stop()); err != nil {
			return exit, errors.Join(context.Cause(ctx), err)
		}
		return exit, context.Cause(ctx)
	}
	switch s.Kind.rules().background {
	case untilClose:
		return exit, nil
	case untilExit:
		select {
		case <-program.Done():
		case <-time.After(outputGrace):
		}
	case unlimited: // the supervisor has already let go
	}
	return exit, program.Stop()
}

// start starts the script below a supervisor.
func (s Script) start() (*supervisor.Program, error) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer null.Close() //nolint:errcheck // nothing is written here
	rules := s.Kind.rules()
	env := s.Kind.Inherited(os.Environ())
	if rules.startsEtcd {
		env = append(env, etcdarch.Environment(runtime.GOARCH)...)
	}
	env = slices.Concat(env, s.Env)
	if s.Host != nil {
		env = append(env, s.Host.Mark())
	}
	return supervisor.Start(supervisor.Request{
		Args:      s.Command,
		Env:       env,
		Dir:       s.Dir,
		UsesShell: rules.isDirect,
		Detaches:  rules.background == unlimited,
		KillsEtcd: rules.startsEtcd,
	}, cmp.Or(s.Stdin, null), cmp.Or(s.Stdout, null), cmp.Or(s.Stderr, null))
}
