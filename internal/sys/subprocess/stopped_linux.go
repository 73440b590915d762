package subprocess

import (
	"errors"

	"golang.org/x/sys/unix"
)

// CheckStopped returns nil once SIGSTOP has stopped all threads of a child process. On a busy machine, this can take several milliseconds
// after the signal is delivered.
func CheckStopped(pid int) error {
	var info unix.Siginfo
	// WNOWAIT leaves the child's state for the goroutine that waits for the child.
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WNOWAIT|unix.WNOHANG, nil)
	if err == nil && info.Signo == 0 {
		err = errors.New("some threads are still running")
	}
	return err
}
