// Package parent lets a process outlive its parent just long enough to clean up.
package parent

import (
	"context"
	"os"
	"syscall"
	"time"
)

// pollInterval is how long the parent's exit can go unnoticed.
const pollInterval = 100 * time.Millisecond

// OnExit calls exited in a new goroutine when the current parent process has exited, unless ctx is canceled first.
//
// It polls, because Linux's parent-death signal is also sent when only the thread that started this process exits.
func OnExit(ctx context.Context, exited func()) {
	original := os.Getppid()
	go func() {
		ticker := time.NewTicker(pollInterval)
		defer ticker.Stop()
		for os.Getppid() == original {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
		}
		exited()
	}()
}

// LeaveGroup moves this process to a process group of its own if it shares its parent's, so that it survives a signal to that group. The
// process can then no longer read from a terminal. It stays in a group that was created for it, such as a shell's job.
func LeaveGroup() error {
	if syscall.Getpgrp() == os.Getpid() { // it may lead a session, and its parent may be outside its PID namespace, as in a container
		return nil
	}
	group, err := syscall.Getpgid(os.Getppid())
	if sharesGroup := err == nil && group == syscall.Getpgrp(); !sharesGroup {
		return nil
	}
	return syscall.Setpgid(0, 0)
}
