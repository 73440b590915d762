package process

import (
	"path/filepath"
	"strings"
	"syscall"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// nameByPath returns the name of programs of the user for an etcd with a path below the work folder of a run in its command line: a runbook
// can start etcd without the variable, for example with env -i. The name is empty for other programs, which may only read such a file, and
// for an etcd that this user may not end.
func nameByPath(one *process.Process, args []string) string {
	if program, err := one.Name(); err != nil || program != "etcd" || syscall.Kill(int(one.Pid), 0) != nil {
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
				return subprocess.Name(run, userProgram)
			}
		}
	}
	return ""
}
