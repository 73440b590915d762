package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// ErrUntrusted is returned for a binary that a user other than root could have replaced.
var ErrUntrusted = errors.New("can be modified by a user other than root")

// Binaries is a directory with the etcd that the member runs, and with its tools.
type Binaries struct {
	// Dir is valid until Close is called.
	Dir string
	// Origin names the unit or the static pod for use in messages.
	Origin string

	pinned *os.File // keeps a container's directory reachable if its process exits
}

// Close releases the directory.
func (b Binaries) Close() {
	if b.pinned != nil {
		_ = b.pinned.Close() // read-only
	}
}

// Binaries finds the etcd binary of the member's unit or static pod. The caller may be root, so only root may be able to change that binary
// and the tools next to it. Nothing is executed. The error is a clause that can follow "because".
func (m Member) Binaries() (Binaries, error) {
	switch {
	case m.Manifest != "":
		return m.podBinaries()
	case m.Startup == nil || m.Startup.Unit == nil:
		return Binaries{}, errors.New("the member has no systemd unit or static pod")
	case !filepath.IsAbs(m.Startup.Unit.binary):
		return Binaries{}, fmt.Errorf("%s does not run etcd directly", shell.Quote(m.Startup.Unit.Name))
	}
	unit := m.Startup.Unit
	dir, err := trustedBinaries(unit.host.root, unit.binary)
	return Binaries{Dir: dir, Origin: "from " + unit.Name}, err
}

// podBinaries finds the binaries in the root directory of the running container.
func (m Member) podBinaries() (Binaries, error) {
	manifests, _ := readManifests(filepath.Dir(m.Manifest), m.ManifestDir) // without them, no process is found
	processes, _ := m.host.processes(manifestsForPod(manifests, etcdPod))
	for _, p := range processes {
		proc := filepath.Join(m.host.root, "proc", strconv.Itoa(p.pid))
		binary, err := os.Readlink(filepath.Join(proc, "exe"))
		if err != nil || !m.isRunBy(proc) {
			continue
		}
		dir, err := trustedBinaries(filepath.Join(proc, "root"), binary)
		if err != nil {
			return Binaries{}, err
		}
		pinned, err := os.Open(dir)
		if err != nil {
			return Binaries{}, err
		}
		return Binaries{Dir: fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), pinned.Fd()), Origin: "from the static pod", pinned: pinned}, nil
	}
	return Binaries{}, errors.New("the static pod's files are not accessible to this process")
}

// rootProcess matches the status of a process whose user IDs are all 0.
var rootProcess = regexp.MustCompile(`(?m)^Uid:(\s+0){4}$`)

// isRunBy reports whether a process runs as root and has the member's database open. Anyone can imitate etcd's command line.
func (m Member) isRunBy(proc string) bool {
	status, _ := bounded.ReadFile(filepath.Join(proc, "status"), bounded.Record) // the process may have exited
	files, _ := os.ReadDir(filepath.Join(proc, "fd"))
	return rootProcess.Match(status) && slices.ContainsFunc(files, func(file fs.DirEntry) bool {
		return samePath(filepath.Join(proc, "fd", file.Name()), filepath.Join(m.DataDir, "member", "snap", "db"))
	})
}

// trustedBinaries returns the directory under root that has the binary under the name etcd, along with etcdutl or etcdctl. That is the
// binary's own directory or, for a symbolic link, its target's.
func trustedBinaries(root, binary string) (string, error) {
	target, err := resolveTrusted(root, binary)
	if err != nil {
		return "", err
	}
	for _, dir := range []string{filepath.Dir(binary), filepath.Dir(target)} {
		if etcd, err := resolveTrusted(root, filepath.Join(dir, "etcd")); err != nil || etcd != target {
			continue
		}
		if info, err := os.Stat(filepath.Join(root, dir)); err != nil || info.Mode()&othersMayWrite != 0 { // they could add a tool
			return "", fmt.Errorf("%s %w", shell.Path(dir), ErrUntrusted)
		}
		hasTool := false
		for _, tool := range []string{"etcdutl", "etcdctl"} {
			_, err := resolveTrusted(root, filepath.Join(dir, tool))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return "", err
			}
			hasTool = hasTool || err == nil
		}
		if hasTool {
			return filepath.Join(root, dir), nil
		}
	}
	return "", fmt.Errorf("%s is not in a directory with etcdutl or etcdctl", shell.Path(binary))
}

// resolveTrusted is like filepath.EvalSymlinks under root, but fails unless only root can change what the path leads to.
func resolveTrusted(root, path string) (string, error) {
	const maxLinks = 40 // as on Linux
	resolved := "/"
	rest := strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		next := filepath.Join(resolved, rest[0])
		rest = rest[1:]
		full := strings.TrimSuffix(root, "/") + next // for "/", the slash makes Lstat follow /proc/PID/root
		info, err := os.Lstat(full)
		if err != nil {
			return "", err
		}
		if !isRootOnly(info) {
			return "", fmt.Errorf("%s %w", shell.Path(next), ErrUntrusted)
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			resolved = next
			continue
		}
		target, err := os.Readlink(full)
		if links++; err != nil || links > maxLinks || filepath.IsAbs(target) && root != "/" { // the kernel would leave root
			return "", fmt.Errorf("the symbolic link %s cannot be followed", shell.Path(next))
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return resolved, nil
}

// othersMayWrite holds the write permissions of the group and of other users. The former is also set if an ACL grants one.
const othersMayWrite = 0o022

// isRootOnly reports whether only root can change a file, or replace root's entries in a directory.
func isRootOnly(info fs.FileInfo) bool {
	mode := info.Mode()
	isProtected := mode&othersMayWrite == 0 || mode&fs.ModeSymlink != 0 || mode.IsDir() && mode&fs.ModeSticky != 0
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Uid == 0 && isProtected
}
