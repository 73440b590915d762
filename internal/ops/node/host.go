package node

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// host gives access to the services and the processes of the system under root.
type host struct {
	root string
}

// process is the main process of a static pod.
type process struct {
	pod string
	pid int
	// managed is set if the process is in a kubepods cgroup, which means that the kubelet started it.
	managed bool
}

// processes returns the processes that run the command line of one of the manifests. It reads /proc, because crictl may not be installed.
func (h host) processes(manifests []manifest) ([]process, error) {
	proc := filepath.Join(h.root, "proc")
	entries, err := os.ReadDir(proc)
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	var found []process
	for _, m := range manifests {
		want := m.container().commandLine()
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			if err != nil {
				continue
			}
			commandLine, _ := bounded.ReadFile(filepath.Join(proc, entry.Name(), "cmdline"), bounded.Record) // the process may have exited
			if isMainProcess(strings.Split(strings.TrimSuffix(string(commandLine), "\x00"), "\x00"), want, m) {
				cgroup, _ := bounded.ReadFile(filepath.Join(proc, entry.Name(), "cgroup"), bounded.Record)
				found = append(found, process{pod: m.Metadata.Name, pid: pid, managed: bytes.Contains(cgroup, []byte("kubepods"))})
			}
		}
	}
	return found, nil
}

// isMainProcess reports whether a process with the given command line is the pod's main process. want is the command line in the
// manifest. An argument in want that contains unknownValue is compared only up to that marker.
func isMainProcess(commandLine, want []string, m manifest) bool {
	if len(m.container().Command) == 0 { // the image's entry point runs, and is assumed to be named after the pod
		want = append([]string{m.Metadata.Name}, want...)
	}
	return filepath.Base(commandLine[0]) == filepath.Base(want[0]) && slices.EqualFunc(commandLine[1:], want[1:], func(got, want string) bool {
		known, _, isPartial := strings.Cut(want, unknownValue)
		return got == want || isPartial && strings.HasPrefix(got, known)
	})
}

// signal sends a signal to the process, unless someone other than the kubelet started it.
func (p process) signal(signal syscall.Signal) {
	if p.managed {
		_ = syscall.Kill(p.pid, signal) // the caller waits until the process is gone
	}
}

// isLocalAddress reports whether name is an IP address of this host.
func isLocalAddress(name string) bool {
	ip := net.ParseIP(name)
	addresses, _ := net.InterfaceAddrs() // without them, only loopback addresses are recognized
	return name == "localhost" || ip.IsLoopback() || slices.ContainsFunc(addresses, func(address net.Addr) bool {
		network, ok := address.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

// isMountPoint reports whether dir is on a different file system than its parent.
func isMountPoint(dir string) bool {
	var self, parent syscall.Stat_t
	return syscall.Stat(dir, &self) == nil && syscall.Stat(filepath.Dir(dir), &parent) == nil && self.Dev != parent.Dev
}
