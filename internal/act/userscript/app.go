package userscript

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// App is a user's script that drives an application. Unlike those of a Check, its background processes may outlive a call.
type App struct {
	Check
	// TempDir is where the output of a call is buffered.
	TempDir string
	// Supervisor is the command of a helper process that passes its arguments and standard streams to Supervise.
	Supervisor []string

	calls []supervisedCall
}

// supervisedCall is the supervisor of one call. It kills the call's processes when its standard input is closed.
type supervisedCall struct {
	process *subprocess.Process
	stdin   io.Closer
}

// AppResult is the result of one call of an App.
type AppResult struct {
	Status syscall.WaitStatus
	Output []string // the last lines, without secrets
	Limit  string   // the resource limit that the script hit, if any
}

// Success reports whether the script exited with code 0.
func (r AppResult) Success() bool { return r.Status.Exited() && r.Status.ExitStatus() == 0 }

// mark returns the environment entry that the processes of the application inherit.
func (a *App) mark() string { return subprocess.NameVariable + "=" + subprocess.Name(a.RunID, "app") }

// Call runs the script with one more argument, in a new process group. A non-zero exit code is not an error. The call's processes are
// killed if the context is done before the script exits. Unless background is set, the group is also killed when the script exits.
func (a *App) Call(ctx context.Context, argument string, background bool) (AppResult, error) {
	// Background processes keep the output open, so it cannot be a pipe. It is unlinked because it may contain secrets.
	output, err := os.CreateTemp(a.TempDir, "output-")
	if err != nil {
		return AppResult{}, err
	}
	defer output.Close() //nolint:errcheck // only the script writes to it
	if err := os.Remove(output.Name()); err != nil {
		return AppResult{}, err
	}
	status, err := a.run(ctx, argument, background, output)
	if err != nil {
		return AppResult{}, err
	}
	info, err := output.Stat()
	if err != nil {
		return AppResult{}, err
	}
	tail, err := io.ReadAll(io.NewSectionReader(output, max(info.Size()-bufferedBytes, 0), bufferedBytes))
	text := masker(a.Command, a.Env, a.Secrets).Mask(string(tail))
	causes := diagnostics(text)
	if status.Signaled() {
		causes += "\nsignal: " + status.Signal().String()
	}
	return AppResult{Status: status, Output: lastLines(text), Limit: exitcause.Limit(causes).Text}, err
}

// run starts a supervisor for the script, and waits for the script to exit.
func (a *App) run(ctx context.Context, argument string, background bool, output *os.File) (syscall.WaitStatus, error) {
	reports, reporter, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer reports.Close() //nolint:errcheck // read-only
	// The supervisor has no mark and no parent-death signal, because it must outlive this process and a sweep in order to clean up.
	args := slices.Concat(a.Supervisor[1:], []string{strconv.FormatBool(background), a.mark()}, a.Command, []string{argument})
	cmd := exec.Command(a.Supervisor[0], args...) //nolint:gosec,noctx // closing its standard input stops it
	cmd.Env = a.Env
	cmd.Stdout = reporter
	cmd.Stderr = output
	subprocess.SetProcessGroup(cmd)
	stdin, err := cmd.StdinPipe() // closed when the supervisor has exited, or by the kernel when this process dies
	if err == nil {
		err = cmd.Start()
	}
	_ = reporter.Close() // the supervisor has its own copy
	if err != nil {
		return 0, err
	}
	a.calls = append(a.calls, supervisedCall{process: subprocess.Track(cmd), stdin: stdin})
	defer context.AfterFunc(ctx, func() { _ = stdin.Close() })() // fails only if the supervisor has exited
	var exit scriptExit
	if err := json.NewDecoder(reports).Decode(&exit); err != nil {
		return 0, fmt.Errorf("read the script's exit status: %w", err)
	}
	if exit.Error != "" {
		return 0, errors.New(exit.Error)
	}
	return exit.Status, nil
}

// Close kills every process that the calls have left. One that no supervisor can track is recognized by its environment.
func (a *App) Close(ctx context.Context) (err error) {
	for _, call := range a.calls {
		_ = call.stdin.Close() // fails only if the supervisor has exited
		<-call.process.Exited
		if !call.process.State.Success() {
			err = fmt.Errorf("the script's child processes may still be running, because their supervisor failed (%s)", call.process.State)
		}
	}
	a.calls = nil
	return errors.Join(err, KillAll(context.WithoutCancel(ctx), a.mark()))
}
