package harness

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
)

// Ending is the end of a member's process that the drill did not cause.
type Ending struct {
	Member string `json:"member"`
	Code   int    `json:"code"`
	Log    string `json:"log"` // its last lines
	// Outside is the cause, if it lies outside of etcd: on this machine, or somebody who killed the process. It is empty if etcd is the cause.
	Outside string `json:"outside,omitempty"`
}

// String describes the ending in a sentence, followed by the last lines of the log.
func (e Ending) String() string {
	text := fmt.Sprintf("%s ended by itself with code %d", e.Member, e.Code)
	if e.Outside != "" {
		text = fmt.Sprintf("%s ended with code %d: %s", e.Member, e.Code, e.Outside)
	}
	if e.Log != "" {
		text += "; it printed last:\n" + e.Log
	}
	return text
}

// Ended tells whether the member's process has ended although it was neither stopped nor killed through this Member, and how.
func (m *Member) Ended(ctx context.Context) (Ending, bool) {
	if m.asked.Load() {
		return Ending{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, endedWithin)
	defer cancel()
	exit, err := m.Wait(ctx)
	if err != nil {
		return Ending{}, false // it runs, or was never started
	}
	ending := Ending{Member: m.Name(), Code: exit.Code, Log: m.LastLines(context.WithoutCancel(ctx), 5)}
	if strings.Contains(ending.Log, RemovedNotice) {
		return Ending{}, false
	}
	if ending.Outside = exitcause.Cause(exit.Code, ending.Log); exit.OOM {
		ending.Outside = "the kernel killed it for want of memory"
	}
	return ending, true
}

// ExpectEnd says that the running process may end by itself, because of what was done to it; Ended does not report that.
func (m *Member) ExpectEnd() { m.asked.Store(true) }

// endedWithin is how long a runtime may take to say that a process has ended. One that runs is waited for that long.
const endedWithin = 50 * time.Millisecond
