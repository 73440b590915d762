package apiserver

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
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
		status, err := bounded.ReadFile(filepath.Join(dir, "status"), bounded.Record)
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

// staticPodCgroup matches /proc/PID/cgroup of a process in a static pod, with either cgroup driver, and captures the pod's UID. The kubelet
// derives the UID of a static pod from its manifest, as 32 hexadecimal digits. Pods from the API server have a UUID, which contains
// separators. The pattern starts at the root, because a container may be able to create cgroups with any name below its own.
var staticPodCgroup = regexp.MustCompile(
	`(?m)^\d+:[^:\n]*:(?:/kubelet(?:\.slice)?)?/(?:kubelet-)?kubepods(?:\.slice)?/` +
		`(?:(?:burstable|besteffort)/|(?:kubelet-)?kubepods-(?:burstable|besteffort)\.slice/)?` +
		`(?:[a-z-]+-)?pod([0-9a-f]{32})(?:\.slice)?/`)

// isNodeServer reports whether the process is the node's own API server: a kube-apiserver in a static pod that has a container of that
// name. Only the node's administrator can create a static pod, so such a binary is safe to run as root. dir is the process's directory in
// /proc, and root is the root directory.
func isNodeServer(root, dir string) bool {
	status, _ := bounded.ReadFile(filepath.Join(dir, "status"), bounded.Record) // the process may have exited
	if !rootServerStatus.Match(status) {
		return false
	}
	cgroups, _ := bounded.ReadFile(filepath.Join(dir, "cgroup"), bounded.Record)
	match := staticPodCgroup.FindSubmatch(cgroups)
	if match == nil {
		return false
	}
	_, err := os.Stat(filepath.Join(root, "var/lib/kubelet/pods", string(match[1]), "containers", binaryName))
	return err == nil
}

// openNodeServer opens the binary of the node's own API server. It returns nil if there is none, or if this user cannot read it. root is
// "/", except in tests.
func openNodeServer(root string) *os.File {
	processes, _ := filepath.Glob(filepath.Join(root, procDir, "[0-9]*")) // the pattern is valid
	for _, dir := range processes {
		if !isNodeServer(root, dir) {
			continue
		}
		file, err := os.Open(filepath.Join(dir, "exe"))
		if err != nil {
			continue
		}
		if isNodeServer(root, dir) { // the PID may have been reused in the meantime
			return file
		}
		file.Close() //nolint:errcheck // read-only
	}
	return nil
}
