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

// deathOf tells how a process died that did this.
func deathOf(verb string, state *os.ProcessState, printed *tail) *recovery.WorkerError {
	how := state.String()
	if status, _ := state.Sys().(syscall.WaitStatus); status.Signaled() && status.Signal() == syscall.SIGKILL {
		how += ", which the kernel sends when memory runs out"
	}
	return &recovery.WorkerError{Verb: verb, Kind: kindOfDeath(state, printed.reason), How: how, Last: printed.lines()}
}

// kindOfDeath goes by the signal, or by the line that Go's runtime prints before it exits with code 2 (runtime/panic.go,
// signal_unix.go, stack.go, mem_linux.go).
func kindOfDeath(state *os.ProcessState, reason string) recovery.DeathKind {
	says := func(openings ...string) bool {
		return slices.ContainsFunc(openings, func(opening string) bool { return strings.HasPrefix(reason, opening) })
	}
	status, _ := state.Sys().(syscall.WaitStatus)
	switch {
	case status.Signaled() && (status.Signal() == syscall.SIGBUS || status.Signal() == syscall.SIGSEGV):
		return recovery.DeathFault
	case status.Signaled():
		return recovery.DeathKilled
	case state.ExitCode() != 2:
		return recovery.DeathExit
	case says("panic: "):
		return recovery.DeathPanic
	case says("unexpected fault address", "fatal error: fault"):
		return recovery.DeathFault
	case says("runtime: goroutine stack exceeds", "fatal error: stack overflow"):
		return recovery.DeathStack
	case says("runtime: out of memory", "fatal error: out of memory", "fatal error: runtime: out of memory",
		"fatal error: runtime: cannot allocate memory"):
		return recovery.DeathNoMemory
	}
	return recovery.DeathExit
}

// tail passes the lines that a worker prints to the log, and keeps the last ones and the one in which Go's runtime gives the reason of its
// end.
type tail struct {
	log     *slog.Logger
	partial []byte
	last    []string
	reason  string
}

// lines returns the reason, if there is one, and the last lines.
func (t *tail) lines() []string {
	if t.reason == "" {
		return t.last
	}
	return append([]string{t.reason}, t.last...)
}

const (
	tailLines    = 6
	maxLineBytes = 4 << 10
)

// Write implements io.Writer and never fails.
func (t *tail) Write(data []byte) (int, error) {
	t.partial = append(t.partial, data...)
	for {
		line, rest, found := bytes.Cut(t.partial, []byte("\n"))
		if !found && len(t.partial) < maxLineBytes {
			return len(data), nil
		}
		t.partial = append([]byte(nil), rest...)
		t.keep(string(line))
	}
}

func (t *tail) keep(line string) {
	t.log.LogAttrs(context.Background(), slog.LevelDebug, line)
	for _, opening := range []string{"panic: ", "fatal error: ", "unexpected fault address", "runtime: "} {
		if t.reason == "" && strings.HasPrefix(line, opening) {
			t.reason = line
		}
	}
	if t.reason != "" || strings.TrimSpace(line) == "" {
		return // stack traces follow; the log has them
	}
	if t.last = append(t.last, line); len(t.last) > tailLines {
		t.last = t.last[1:]
	}
}
