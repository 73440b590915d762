package runprocs

import (
	"path/filepath"
	"strings"
	"syscall"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/internal/etcd/procname"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/workdir"
)

// nameByPath identifies an etcd that a runbook started, if subprocess.NameVariable is missing, as after "env -i", or cannot be read, as on
// macOS. If an argument or the working directory is inside a run's work directory, it returns the name that this run gives to processes
// started by the user. Otherwise it returns "".
//
// Cleanup kills the processes that are identified here. Binaries other than etcd are therefore ignored, because they may only be reading a
// file in the work directory, and so are processes that the current user is not permitted to signal.
func nameByPath(proc *process.Process, args []string) string {
	if name, err := procname.Of(proc); err != nil || name != "etcd" {
		return ""
	}
	if syscall.Kill(int(proc.Pid), 0) != nil { // signal 0 only checks for permission
		return ""
	}
	cwd, _ := proc.Cwd() // fails if the process has exited
	if traces := workDirsIn(append(args, cwd)); len(traces) > 0 {
		return subprocess.Name(traces[0].RunID, subprocess.UserProcess)
	}
	return ""
}

// WorkDirOf returns the work directory of the given run, if the process's working directory, arguments or environment refer to it.
// Otherwise it returns "". Members run inside the work directory, but a user's script and its children can run anywhere.
func WorkDirOf(proc *process.Process, cwd, runID string) string {
	args, _ := proc.CmdlineSlice() // fails if the process has exited
	variables, _ := proc.Environ() // always fails on some systems
	words := append([]string{cwd}, args...)
	for _, variable := range variables {
		_, value, _ := strings.Cut(variable, "=")
		words = append(words, value)
	}
	for _, trace := range workDirsIn(words) {
		if trace.RunID == runID {
			return trace.WorkDir
		}
	}
	return ""
}

// workDirsIn returns the work directories that contain one of the absolute paths in words. A word may have the form --flag=PATH.
func workDirsIn(words []string) (traces []workdir.Trace) {
	for _, word := range words {
		if strings.HasPrefix(word, "-") {
			_, word, _ = strings.Cut(word, "=")
		}
		if !filepath.IsAbs(word) {
			continue
		}
		for dir := filepath.Clean(word); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if trace := workdir.TraceOf(dir); trace.RunID != "" {
				traces = append(traces, trace)
			}
		}
	}
	return traces
}
