package process

import (
	"path/filepath"
	"strings"
	"syscall"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// nameByPath identifies an etcd that a runbook started without the name variable, for example with env -i. If the command line contains a
// path in a run's work directory, it returns that run's name for user processes. It returns "" for any other binary, which may just be
// reading a file there, and for an etcd that the current user cannot signal.
func nameByPath(proc *process.Process, args []string) string {
	if name, err := proc.Name(); err != nil || name != "etcd" || syscall.Kill(int(proc.Pid), 0) != nil {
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
