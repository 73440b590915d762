//go:build !linux

package subprocess

import (
	"errors"
	"slices"

	"github.com/shirou/gopsutil/v4/process"
)

// This file tells whether SIGSTOP has taken effect on a child process.

// CheckStopped returns nil when the system says that the process has stopped.
func CheckStopped(pid int) error {
	found, err := process.NewProcess(int32(pid))
	if err != nil {
		return err
	}
	states, err := found.Status()
	if err == nil && !slices.Contains(states, process.Stop) {
		err = errors.New("it still runs")
	}
	return err
}
