package subprocess

import (
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Process tracks a child process until it exits.
type Process struct {
	PID int
	// Exited is closed when the process has exited. The fields below are valid only after that.
	Exited   chan struct{}
	State    *os.ProcessState
	ExitTime time.Time
}

// Track waits in the background for a command that has been started. The caller must not call cmd.Wait.
func Track(cmd *exec.Cmd) *Process {
	p := &Process{PID: cmd.Process.Pid, Exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // cmd.ProcessState has the outcome
		p.State = cmd.ProcessState
		p.ExitTime = time.Now()
		close(p.Exited)
	}()
	return p
}

// Running reports whether the process has not exited yet.
func (p *Process) Running() bool {
	select {
	case <-p.Exited:
		return false
	default:
		return true
	}
}

// ExitCode returns the exit code as shells and container engines report it: 128 plus the signal number if a signal killed the process.
func ExitCode(state *os.ProcessState) int {
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}
