package offline

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// newWorkerError describes a worker that died during the given task.
func newWorkerError(task string, state *os.ProcessState, output *tail) *recovery.WorkerError {
	exitStatus := state.String()
	if status, _ := state.Sys().(syscall.WaitStatus); status.Signaled() && status.Signal() == syscall.SIGKILL {
		exitStatus += ", possibly because memory ran out"
	}
	return &recovery.WorkerError{Verb: task, Kind: kindOfDeath(state, output.reason), How: exitStatus, Last: output.lines()}
}

// goCrashExitCode is the code with which the Go runtime exits after a panic or a fatal error.
const goCrashExitCode = 2

// kindOfDeath classifies a worker's death by its signal or by reason, the line that the Go runtime prints when it crashes
// (runtime/panic.go, signal_unix.go, stack.go and mem_linux.go).
func kindOfDeath(state *os.ProcessState, reason string) recovery.DeathKind {
	hasPrefix := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(reason, prefix) })
	}
	status, _ := state.Sys().(syscall.WaitStatus)
	switch {
	case status.Signaled() && (status.Signal() == syscall.SIGBUS || status.Signal() == syscall.SIGSEGV):
		return recovery.DeathFault
	case status.Signaled():
		return recovery.DeathKilled
	case state.ExitCode() != goCrashExitCode:
		return recovery.DeathExit
	case hasPrefix("panic: "):
		return recovery.DeathPanic
	case hasPrefix("unexpected fault address", "fatal error: fault"):
		return recovery.DeathFault
	case hasPrefix("runtime: goroutine stack exceeds", "fatal error: stack overflow"):
		return recovery.DeathStack
	case hasPrefix("runtime: out of memory", "fatal error: out of memory", "fatal error: runtime: out of memory",
		"fatal error: runtime: cannot allocate memory"):
		return recovery.DeathNoMemory
	}
	return recovery.DeathExit
}

// tail is an io.Writer that logs a worker's output. It retains the last lines and the Go runtime's reason for a crash.
type tail struct {
	log         *slog.Logger
	partialLine []byte
	lastLines   []string
	reason      string
}

// lines returns the reason for the crash, if any, followed by the last lines.
func (t *tail) lines() []string {
	if t.reason == "" {
		return t.lastLines
	}
	return append([]string{t.reason}, t.lastLines...)
}

const (
	tailLines    = 6       // number of lines that a tail retains
	maxLineBytes = 4 << 10 // size at which buffered output without a newline is treated as a line
)

// Write implements io.Writer and never fails.
func (t *tail) Write(data []byte) (int, error) {
	t.partialLine = append(t.partialLine, data...)
	for {
		line, rest, found := bytes.Cut(t.partialLine, []byte("\n"))
		if !found && len(t.partialLine) < maxLineBytes {
			return len(data), nil
		}
		t.partialLine = append([]byte(nil), rest...)
		t.keep(string(line))
	}
}

func (t *tail) keep(line string) {
	t.log.LogAttrs(context.Background(), slog.LevelDebug, line)
	for _, prefix := range []string{"panic: ", "fatal error: ", "unexpected fault address", "runtime: "} {
		if t.reason == "" && strings.HasPrefix(line, prefix) {
			t.reason = line
		}
	}
	if t.reason != "" || strings.TrimSpace(line) == "" {
		return // the stack traces after the reason go only to the log
	}
	t.lastLines = append(t.lastLines, line)
	if len(t.lastLines) > tailLines {
		t.lastLines = t.lastLines[1:]
	}
}
