package subprocess

import (
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Process is one process from its start to its end.
type Process struct {
	PID int
	// Ended is closed when the process has ended. State and At are set by then.
	Ended chan struct{}
	State *os.ProcessState
	At    time.Time
}

// Follow waits in the background for a command that was started.
func Follow(cmd *exec.Cmd) *Process {
	l := &Process{PID: cmd.Process.Pid, Ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the state says how it ended
		l.State, l.At = cmd.ProcessState, time.Now()
		close(l.Ended)
	}()
	return l
}

// Running reports whether the process has not ended yet.
func (l *Process) Running() bool {
	select {
	case <-l.Ended:
		return false
	default:
		return true
	}
}

// ExitCode is that of shells and container engines: 128 and the signal for a process that died of one.
func ExitCode(state *os.ProcessState) int {
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}
