package process

import (
	"path/filepath"
	"strings"
	"syscall"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// nameByPath identifies an etcd that a runbook started without subprocess.NameVariable, for example with "env -i". If an argument is a path
// inside a run's work directory, it returns the name that this run gives to processes started by the user. Otherwise it returns "".
//
// Cleanup kills the processes that are identified here. Binaries other than etcd are therefore ignored, because they may only be reading a
// file in the work directory, and so are processes that the current user is not permitted to signal.
func nameByPath(proc *process.Process, args []string) string {
	if name, err := proc.Name(); err != nil || name != "etcd" {
		return ""
	}
	if syscall.Kill(int(proc.Pid), 0) != nil { // signal 0 only checks for permission
		return ""
	}
	for _, arg := range args {
		if strings.HasPrefix(arg, "-") {
			_, arg, _ = strings.Cut(arg, "=")
		}
		if !filepath.IsAbs(arg) {
			continue
		}
		for dir := filepath.Clean(arg); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if run := harness.TraceOf(dir).RunID; run != "" {
				return subprocess.Name(run, userProcess)
			}
		}
	}
	return ""
}
