package userscript

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// startGuard starts the guard of a started command's process group. If that fails, it kills the group. The guard is nil without an error
// if the group has already exited. The caller must wait for the command afterward.
func startGuard(cmd *exec.Cmd, guardCommand []string) (*subprocess.Guard, error) {
	guard, err := subprocess.StartGuard(cmd.Process.Pid, guardCommand...)
	if err == nil {
		return guard, nil
	}
	_ = subprocess.SignalGroup(cmd.Process.Pid, syscall.SIGKILL) // fails only if the group is already gone

	if errors.Is(err, syscall.EPERM) { // macOS does not let a process join a group whose members have all exited
		return nil, nil
	}
	return nil, fmt.Errorf("start guard process: %w", err)
}

// guardGroup is like startGuard, but also tracks the command. If there is no guard, it waits until the command has exited.
func guardGroup(cmd *exec.Cmd, guardCommand []string) (*subprocess.Process, *subprocess.Guard, error) {
	guard, err := startGuard(cmd, guardCommand)
	process := subprocess.Track(cmd)
	if guard == nil {
		<-process.Exited
	}
	return process, guard, err
}
