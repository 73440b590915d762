//go:build !linux

package subprocess

import "syscall"

// dieWithParent changes nothing here: only Linux can tie a process to its parent. The next run's sweep ends what is left.
func dieWithParent(*syscall.SysProcAttr) {}
