package userscript

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// TerminationGrace is how long a Command or a script on a Host may take to clean up after SIGTERM.
const TerminationGrace = 10 * time.Second

// Command is a user's test that breaks and recovers a cluster. It inherits the environment and the working directory.
type Command struct {
	Args []string // the executable and its arguments
	// The standard streams are files, so that nothing waits for a background process that keeps them open. A nil file is /dev/null.
	Stdin  *os.File
	Stdout *os.File
	Stderr *os.File
	// Guard is the command of a helper process that kills the command's process group if this process dies (subprocess.StartGuard).
	Guard []string
}

// Run runs the command in its own process group and returns how it exited. A non-zero exit code is not an error.
//
// If the command exits by itself, its background processes keep running, because they may be the recovered members. If the context is done
// first, the whole group receives SIGTERM, and SIGKILL once the command has exited or TerminationGrace has passed.
func (c Command) Run(ctx context.Context) (*os.ProcessState, error) {
	starter := subprocess.NewStarter()
	defer starter.Close()
	cmd, err := c.start(starter, c.Args)
	if errors.Is(err, syscall.ENOEXEC) { // like execvp, run a script without a #! line in a shell
		cmd, err = c.start(starter, append([]string{"/bin/sh", cmd.Path}, c.Args[1:]...))
	}
	if err != nil {
		return nil, err
	}
	process, guard, err := guardGroup(cmd, c.Guard)
	switch {
	case err != nil:
		return nil, err
	case guard == nil:
		return process.State, nil
	}
	select {
	case <-process.Exited:
		guard.Release()
		return process.State, nil
	case <-ctx.Done():
	}
	err = askToExit(process.PID)
	select {
	case <-process.Exited:
	case <-time.After(TerminationGrace):
	}
	err = errors.Join(err, guard.Kill())
	<-process.Exited
	return process.State, err
}

// askToExit sends SIGTERM to a process group. A process that has tried to read from the terminal is stopped, and also needs SIGCONT.
func askToExit(group int) error {
	return errors.Join(subprocess.SignalGroup(group, syscall.SIGTERM), subprocess.SignalGroup(group, syscall.SIGCONT))
}

// start starts the given arguments with the command's streams.
func (c Command) start(starter *subprocess.Starter, args []string) (*exec.Cmd, error) {
	cmd := exec.Command(args[0], args[1:]...) //nolint:gosec,noctx // running the user's command is the purpose; Run handles the context
	// A nil *os.File must not be assigned, because it would become a non-nil interface, for which exec does not open /dev/null.
	if c.Stdin != nil {
		cmd.Stdin = c.Stdin
	}
	if c.Stdout != nil {
		cmd.Stdout = c.Stdout
	}
	if c.Stderr != nil {
		cmd.Stderr = c.Stderr
	}
	return cmd, starter.Start(cmd)
}
