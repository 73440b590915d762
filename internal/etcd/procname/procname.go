// Package procname recognizes etcd among the local processes.
package procname

import (
	"path/filepath"

	"github.com/shirou/gopsutil/v4/process"
)

// Of returns the name of a process, which is "etcd" if it was started under that name. The system's name is not enough, because macOS names
// a process after the target of a symbolic link, such as the one for the embedded etcd. Of fails if the process has exited.
func Of(proc *process.Process) (string, error) {
	args, _ := proc.CmdlineSlice() // macOS hides the arguments of other users' processes
	if len(args) > 0 && filepath.Base(args[0]) == "etcd" {
		return "etcd", nil
	}
	return proc.Name()
}
