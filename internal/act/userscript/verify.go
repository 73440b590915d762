package userscript

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Check is a user's script that verifies a recovered cluster. It runs on this machine, whatever runtime the members use.
type Check struct {
	RunID   string
	Command []string // the executable and its arguments
	Env     []string
	// Guard is the command of a helper process that kills the script's process group if this process dies (subprocess.StartGuard).
	Guard []string
	// Secrets are masked in the output.
	Secrets []string
	// StandIns refuse the script's commands for real hosts. An App has none.
	StandIns StandIns
}

// CheckResult describes how a Check exited.
type CheckResult struct {
	State *os.ProcessState
	// Output holds the last lines of stdout and stderr, without control characters.
	Output []string
	// Limit describes the resource limit that the script ran into, if any.
	Limit string
}

const (
	// outputGrace is how long the script's children may keep its output open after it has exited, for example to let tee finish.
	outputGrace = time.Second
	// bufferedBytes is enough for the stack traces that follow the reason when a Go program crashes.
	bufferedBytes = 64 << 10
	// reportedBytes and reportedLines bound CheckResult.Output.
	reportedBytes = 4 << 10
	reportedLines = 10
)

// Run runs the script, and kills all of its descendants when it exits or the context is done. A non-zero exit code is not an error.
//
// If this process is killed, the guard kills the script's process group. Descendants that left the group still have the run's ID in their
// environment, so the next run can find and kill them.
func (c Check) Run(ctx context.Context) (result CheckResult, err error) {
	err = c.StandIns.around(ctx, c.Command, c.Env, func(ctx context.Context, env []string) (err error) {
		c.Env = env
		result, err = c.run(ctx)
		return err
	})
	return result, err
}

func (c Check) run(ctx context.Context) (CheckResult, error) {
	mark := subprocess.NameVariable + "=" + subprocess.Name(c.RunID, "verify")
	output := tailWriter{limit: bufferedBytes}
	cmd := exec.CommandContext(ctx, c.Command[0], c.Command[1:]...) //nolint:gosec // running the user's command is the purpose
	cmd.Env = append(slices.Clone(c.Env), mark)
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.WaitDelay = outputGrace
	starter := subprocess.NewStarter()
	defer starter.Close()
	if err := starter.Start(cmd); err != nil {
		return CheckResult{}, err
	}
	guard, err := startGuard(cmd, c.Guard)
	if waitErr := cmd.Wait(); cmd.ProcessState == nil { // otherwise the state has the outcome
		err = errors.Join(err, waitErr)
	}
	if guard != nil {
		err = errors.Join(err, guard.Kill())
	}
	if err := errors.Join(err, KillAll(context.WithoutCancel(ctx), mark)); err != nil {
		return CheckResult{}, err
	}
	text := masker(c.Command, c.Env, c.Secrets).Mask(string(output.data))
	return CheckResult{
		State:  cmd.ProcessState,
		Output: lastLines(text),
		Limit:  exitcause.Limit(diagnostics(text) + "\n" + cmd.ProcessState.String()).Text,
	}, nil
}

// tailWriter is an io.Writer that keeps the last limit bytes.
type tailWriter struct {
	limit int
	data  []byte
}

func (t *tailWriter) Write(p []byte) (int, error) {
	t.data = append(t.data, p...)
	t.data = t.data[max(len(t.data)-t.limit, 0):]
	return len(p), nil
}

// lastLines returns the end of the output as printable lines.
func lastLines(output string) []string {
	output = strings.TrimSpace(PlainText(output))
	if output == "" {
		return nil
	}
	if len(output) > reportedBytes {
		output = "..." + output[len(output)-reportedBytes:]
	}
	lines := strings.Split(output, "\n")
	return lines[max(len(lines)-reportedLines, 0):]
}

// diagnostics returns the lines that can explain why a script failed: its last line, and crash reports of the Go runtime. Other lines
// may be data from the cluster, such as Kubernetes events about a node that ran out of memory.
func diagnostics(output string) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	last := lines[len(lines)-1]
	lines = slices.DeleteFunc(lines, func(line string) bool {
		return !strings.HasPrefix(line, "runtime: ") && !strings.HasPrefix(line, "fatal error: ")
	})
	return strings.Join(append(lines, last), "\n")
}
