package userscript

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// App is a user's script that drives an application. Unlike those of a Check, its background processes may outlive a call.
type App struct {
	Check
	// TempDir is where the output of a call is buffered.
	TempDir string

	guards []*subprocess.Guard // of the process groups that Close kills
}

// mark returns the environment entry that all processes of the application inherit.
func (a *App) mark() string { return subprocess.NameVariable + "=" + subprocess.Name(a.RunID, "app") }

// Call runs the script with one more argument, in a new process group. A non-zero exit code is not an error. The group is killed when the
// context is done and, unless background is set, when the script exits.
func (a *App) Call(ctx context.Context, argument string, background bool) (CheckResult, error) {
	// Background processes keep the output open, so it cannot be a pipe. It is unlinked because it may contain secrets.
	output, err := os.CreateTemp(a.TempDir, "output-")
	if err != nil {
		return CheckResult{}, err
	}
	defer output.Close() //nolint:errcheck // only the script writes to it
	if err := os.Remove(output.Name()); err != nil {
		return CheckResult{}, err
	}
	cmd := exec.Command(a.Command[0], append(slices.Clone(a.Command[1:]), argument)...) //nolint:gosec,noctx // wait handles the context
	cmd.Env = append(slices.Clone(a.Env), a.mark())
	cmd.Stdout = output
	cmd.Stderr = output
	starter := subprocess.NewStarter()
	defer starter.Close()
	if err := starter.Start(cmd); err != nil {
		return CheckResult{}, err
	}
	state, err := a.wait(ctx, cmd, background)
	if err != nil {
		return CheckResult{}, err
	}
	info, err := output.Stat()
	if err != nil {
		return CheckResult{}, err
	}
	tail, err := io.ReadAll(io.NewSectionReader(output, max(info.Size()-bufferedBytes, 0), bufferedBytes))
	text := masker(a.Secrets).Replace(string(tail))
	return CheckResult{State: state, Output: lastLines(text), Limit: exitcause.Limit(diagnostics(text) + "\n" + state.String())}, err
}

// wait guards the process group of a started script, and waits for the script to exit.
func (a *App) wait(ctx context.Context, cmd *exec.Cmd, background bool) (*os.ProcessState, error) {
	process, guard, err := guardGroup(cmd, a.Guard)
	switch {
	case err != nil:
		return nil, err
	case guard == nil:
		return process.State, nil
	}
	select {
	case <-process.Exited:
		if background {
			a.guards = append(a.guards, guard)
			return process.State, nil
		}
	case <-ctx.Done():
		_ = cmd.Process.Kill() // in case it has left its group; fails only if it has exited
	}
	err = guard.Kill()
	<-process.Exited
	return process.State, err
}

// Close kills every process that the calls have left. A process that has left its group is recognized by its environment.
func (a *App) Close(ctx context.Context) (err error) {
	for _, guard := range a.guards {
		err = errors.Join(err, guard.Kill())
	}
	a.guards = nil
	return errors.Join(err, KillAll(context.WithoutCancel(ctx), a.mark()))
}
