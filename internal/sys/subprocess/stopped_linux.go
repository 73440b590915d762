package subprocess

import (
	"errors"

	"golang.org/x/sys/unix"
)

// This file tells whether SIGSTOP has taken effect on a child process.

// CheckStopped returns nil when all threads of the child have stopped. That can be milliseconds after the signal was
// delivered, on a busy machine. WNOWAIT leaves the state of the child to the goroutine that waits for it.
func CheckStopped(pid int) error {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WNOWAIT|unix.WNOHANG, nil)
	if err == nil && info.Signo == 0 {
		err = errors.New("some of its threads still run")
	}
	return err
}
