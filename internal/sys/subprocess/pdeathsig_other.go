//go:build !linux

package subprocess

import "syscall"

// dieWithParent does nothing, because only Linux has a parent-death signal. The next run kills any remaining processes.
func dieWithParent(*syscall.SysProcAttr) {}
