package subprocess

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// Guard is a helper process that joins a process group and kills the group if this process dies, even from SIGKILL. A parent-death
// signal would reach only the group's leader. While the guard is a member, the kernel cannot reuse the group's ID.
type Guard struct {
	cmd   *exec.Cmd
	group int
}

// StartGuard guards the process group led by a child that has not been waited for yet. It runs command with the group's ID as an
// additional last argument. The command must pass that argument and its standard input to ServeGuard.
func StartGuard(group int, command ...string) (*Guard, error) {
	cmd := &exec.Cmd{
		Path:        command[0],
		Args:        append(command[:len(command):len(command)], strconv.Itoa(group)),
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true, Pgid: group},
	}
	if _, err := cmd.StdinPipe(); err != nil { // closed by Wait, or by the kernel when this process dies
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &Guard{cmd: cmd, group: group}, nil
}

// Kill kills the process group, including the guard.
func (g *Guard) Kill() error {
	err := SignalGroup(g.group, syscall.SIGKILL)
	// macOS returns EPERM if the group contains only zombies.
	if err != nil && !errors.Is(err, os.ErrProcessDone) && !errors.Is(err, syscall.EPERM) {
		return fmt.Errorf("kill process group %d: %w", g.group, err)
	}
	_ = g.cmd.Wait() // always reports the SIGKILL
	return nil
}

// ServeGuard waits until stdin is closed and then kills its own process group, which must be the given one.
func ServeGuard(group string, stdin io.Reader) error {
	if group != strconv.Itoa(syscall.Getpgrp()) {
		return fmt.Errorf("guard: this process is not a member of process group %s", group)
	}
	_, err := io.Copy(io.Discard, stdin)
	return errors.Join(err, SignalGroup(syscall.Getpgrp(), syscall.SIGKILL))
}
