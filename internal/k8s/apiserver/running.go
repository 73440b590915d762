package apiserver

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

const procDir = "/proc"

// rootServerStatus matches /proc/PID/status of a kube-apiserver that root started. Any user can give a process that name, and the binary
// of such a process must not be suggested to root.
var rootServerStatus = regexp.MustCompile(`(?s)\AName:\t` + binaryName + `\n.*\nUid:\t0\t`)

// runningBinary returns a path to the binary of a kube-apiserver that is running on this machine, or "" if there is none. On a control
// plane node, the binary is in a container, whose file system is visible at /proc/PID/root. proc is procDir, except in tests.
func runningBinary(proc string) string {
	processes, _ := filepath.Glob(filepath.Join(proc, "[0-9]*")) // the pattern is valid
	for _, dir := range processes {
		status, err := os.ReadFile(filepath.Join(dir, "status"))
		if err != nil || !rootServerStatus.Match(status) { // the process may have exited
			continue
		}
		binary, err := os.Readlink(filepath.Join(dir, "exe"))
		if err != nil { // only root can read the link
			binary = pathInImage
		}
		path := filepath.Join(dir, "root", binary)
		// A permission error does not disqualify the path, because root can still use it.
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return path
		}
	}
	return ""
}
