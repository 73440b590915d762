//go:build !linux

package subprocess

import (
	"errors"
	"slices"

	"github.com/shirou/gopsutil/v4/process"
)

// CheckStopped returns nil once the system reports that SIGSTOP has stopped the process.
func CheckStopped(pid int) error {
	proc, err := process.NewProcess(int32(pid))
	if err != nil {
		return err
	}
	states, err := proc.Status()
	if err == nil && !slices.Contains(states, process.Stop) {
		err = errors.New("the process is still running")
	}
	return err
}
