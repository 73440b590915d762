// Package subprocess starts programs that end with this one, under names by which the sweep of a later run finds them.
package subprocess

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// Starter starts processes from one thread that does nothing else. A parent-death signal comes when the *thread* that forked
// ends (prctl(2), PR_SET_PDEATHSIG), and Go ends threads as it likes; this one stays until Close or the end of this process.
type Starter struct{ jobs chan func() }

// NewStarter returns a starter, which the caller closes after the processes have ended.
func NewStarter() *Starter {
	s := &Starter{jobs: make(chan func())}
	go func() {
		runtime.LockOSThread() // and never unlocked: nobody else may end this thread
		for job := range s.jobs {
			job()
		}
	}()
	return s
}

// Start starts the command in a process group of its own, bound to the life of this process.
func (s *Starter) Start(cmd *exec.Cmd) error {
	OwnGroup(cmd)
	dieWithParent(cmd.SysProcAttr)
	started := make(chan error, 1)
	s.jobs <- func() { started <- cmd.Start() }
	return <-started
}

// Close ends the thread, and on Linux the processes that it has started.
func (s *Starter) Close() { close(s.jobs) }

// OwnGroup gives the command a process group, which ends as a whole when the command's context does, and keeps a terminal's
// Ctrl-C away from it: this program decides when its processes end.
func OwnGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if cmd.Cancel != nil {
		cmd.Cancel = func() error { return SignalGroup(cmd.Process.Pid, syscall.SIGKILL) }
	}
}

// SignalGroup reaches what a wrapper around a program has started, too. It returns os.ErrProcessDone if the group has ended.
func SignalGroup(pid int, signal syscall.Signal) error {
	err := syscall.Kill(-pid, signal)
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}

// Name is the first argument of the process that runs this program or node for a run, and the value of its NameVariable.
func Name(runID, program string) string { return NamePrefix(runID) + program }

// NamePrefix begins the names of all processes of a run.
func NamePrefix(runID string) string { return "etcd-drill-" + runID + "-" }

// NameVariable is the environment variable with the name of a process. Its child processes inherit it.
const NameVariable = "NODE_OF_ETCD_DRILL"
