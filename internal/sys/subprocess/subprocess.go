// Package subprocess starts and tracks child processes that must not outlive this process. It also gives them names by which a later
// run can find and kill any that did.
package subprocess

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// Starter starts processes from a dedicated OS thread. The kernel sends the parent-death signal when the thread that forked the child
// exits (prctl(2), PR_SET_PDEATHSIG), and the Go runtime may terminate other threads at any time. This thread lives until Close is called
// or this process exits.
type Starter struct{ jobs chan func() }

// NewStarter returns a Starter. The caller must close it after its processes have exited.
func NewStarter() *Starter {
	s := &Starter{jobs: make(chan func())}
	go func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine can terminate this thread
		for job := range s.jobs {
			job()
		}
	}()
	return s
}

// Start starts the command in its own process group. On Linux, the command is killed when this process exits.
func (s *Starter) Start(cmd *exec.Cmd) error {
	SetProcessGroup(cmd)
	dieWithParent(cmd.SysProcAttr)
	started := make(chan error, 1)
	s.jobs <- func() { started <- cmd.Start() }
	return <-started
}

// Close terminates the thread. On Linux, this kills the processes that it started.
func (s *Starter) Close() { close(s.jobs) }

// SetProcessGroup makes the command run in its own process group, which is killed as a whole when the command's context is done. It also
// shields the command from the terminal's Ctrl-C, so that this process controls the shutdown order.
func SetProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if cmd.Cancel != nil {
		cmd.Cancel = func() error { return SignalGroup(cmd.Process.Pid, syscall.SIGKILL) }
	}
}

// SignalGroup sends a signal to the process group led by pid, which includes the children of wrapper scripts. It returns
// os.ErrProcessDone if the group no longer exists.
func SignalGroup(pid int, signal syscall.Signal) error {
	err := syscall.Kill(-pid, signal)
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}

// Name returns the name of a run's process, given the binary or node that it runs. The name is used as argv[0] and as the value of
// NameVariable.
func Name(runID, role string) string { return NamePrefix(runID) + role }

// NamePrefix returns the prefix that the names of all of a run's processes share.
func NamePrefix(runID string) string { return "etcd-drill-" + runID + "-" }

// NameVariable is the environment variable that holds a process's name. Child processes inherit it.
const NameVariable = "NODE_OF_ETCD_DRILL"
