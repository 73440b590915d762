package harness

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
)

// Ending describes an exit of a member's process that the drill did not cause.
type Ending struct {
	Member string `json:"member"`
	Code   int    `json:"code"`
	Log    string `json:"log"` // last lines of the log
	// Outside is the external cause of the exit, such as a problem on this machine or a signal from another process. It is empty if etcd
	// itself is the cause.
	Outside string `json:"outside,omitempty"`
}

// String describes the exit in one sentence, followed by the last lines of the log.
func (e Ending) String() string {
	text := fmt.Sprintf("%s exited unexpectedly with code %d", e.Member, e.Code)
	if e.Outside != "" {
		text = fmt.Sprintf("%s exited with code %d: %s", e.Member, e.Code, e.Outside)
	}
	if e.Log != "" {
		text += ". Last log lines:\n" + e.Log
	}
	return text
}

// Ended reports whether the member's process has exited without being stopped or killed through m, and if so, how. It reports the first
// such exit, even if the member has been restarted since.
func (m *Member) Ended(ctx context.Context) (Ending, bool) {
	if first := m.firstExit.Load(); first != nil {
		return *first, true
	}
	if m.exitExpected.Load() {
		return Ending{}, false
	}
	exit, err := m.waitUpTo(ctx, exitCheckTimeout)
	if errors.Is(err, context.DeadlineExceeded) {
		// The runtime may merely be slow to respond. A member that has an address is running.
		if _, endpointErr := m.Endpoint(ctx); endpointErr != nil {
			exit, err = m.waitUpTo(ctx, slowExitCheckTimeout)
		}
	}
	if err != nil {
		return Ending{}, false // still running, or never started
	}
	ending := Ending{Member: m.Name(), Code: exit.Code, Log: m.exitLog(context.WithoutCancel(ctx), exit, endingLogLines)}
	if strings.Contains(ending.Log, RemovedNotice) {
		return Ending{}, false // a member is expected to exit after it has been removed from the cluster
	}
	ending.Outside = exitcause.Cause(exit.Code, ending.Log).Text
	if exit.OOM {
		ending.Outside = "it was killed by the kernel's OOM killer"
	}
	return ending, true
}

// rememberExit keeps an unexpected exit of the current process for later calls of Ended. It does not wait for a process that is running.
func (m *Member) rememberExit(ctx context.Context) {
	if m.process.Load() == nil || m.exitExpected.Load() {
		return
	}
	if _, err := m.Endpoint(ctx); err == nil {
		return
	}
	if ending, ended := m.Ended(ctx); ended {
		m.firstExit.CompareAndSwap(nil, &ending)
	}
}

// exitLog returns the last n log lines of a process that has exited. They are preceded by a cause that only earlier lines show:
// exitcause.SignalNotice, because exit code 0 does not show whether a signal caused the exit, or the result of exitcause.StaleSnapshot or
// exitcause.StartError.
func (m *Member) exitLog(ctx context.Context, exit Exit, n int) string {
	last := m.LastLines(ctx, n)
	log, err := m.readLog(ctx) // includes the output of earlier starts
	if err != nil || strings.Contains(last, exitcause.SignalNotice) {
		return last
	}
	if exit.Code == 0 && strings.LastIndex(log, exitcause.SignalNotice) > strings.LastIndex(log, exitcause.StartNotice) {
		return "info: " + exitcause.SignalNotice + "\n...\n" + last
	}
	if rejection := exitcause.RejectedFlag(log); rejection != "" {
		return rejection
	}
	if cause := exitcause.StaleSnapshot(log); cause != "" {
		return "(" + cause + ")\n" + last
	}
	if first := exitcause.StartError(log); !strings.Contains(last, first) {
		return first + "\n...\n" + last
	}
	return last
}

func (m *Member) waitUpTo(ctx context.Context, timeout time.Duration) (Exit, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return m.Wait(ctx)
}

// ExpectEnd marks the running process as expected to exit, for example because of an injected fault. Ended does not report that exit.
// It does not excuse an exit that has already happened.
//
//nolint:contextcheck,nolintlint // the released signature has no context; contextcheck reads this directive itself
func (m *Member) ExpectEnd() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*slowExitCheckTimeout)
	defer cancel()
	m.rememberExit(ctx)
	m.allowExit()
	m.exitExpected.Store(true)
}

// endingLogLines is the number of lines that Ending.Log takes from the end of the member's log.
const endingLogLines = 5

// exitCheckTimeout is how long the runtime has to report that a process has exited. Ended blocks this long if the process is running.
const exitCheckTimeout = 50 * time.Millisecond

// slowExitCheckTimeout replaces exitCheckTimeout for a member that no longer has an address, and so has probably exited.
const slowExitCheckTimeout = 5 * time.Second
