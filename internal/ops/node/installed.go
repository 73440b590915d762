package node

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Installed is an etcd member that this host has, whether or not it is running. Only DataDir is always set.
type Installed struct {
	Name    string
	DataDir string
	WALDir  string
	// Unit is the name of the member's systemd unit, including the suffix .service.
	Unit string
	// Manifest is the member's static pod manifest.
	Manifest string
}

// String describes the member for a message, such as "h1 (etcd.service, data in /var/lib/etcd)".
func (m Installed) String() string {
	details := "data in " + shell.Path(m.DataDir)
	if supervisor := cmp.Or(m.Unit, m.Manifest); supervisor != "" {
		details = shell.Path(supervisor) + ", " + details
	}
	if m.Name == "" {
		return details
	}
	return shell.Quote(m.Name) + " (" + details + ")"
}

// IsWritable reports whether the current user can change the member's data.
func (m Installed) IsWritable() bool {
	const write = 2 // W_OK of access(2)
	return slices.ContainsFunc([]string{m.DataDir, filepath.Join(m.DataDir, "member"), m.WALDir}, func(dir string) bool {
		return syscall.Access(dir, write) == nil
	})
}

// FindInstalled returns the members under the root directory. Unlike Discover, it only reads files: it asks neither systemd nor etcd. It
// skips what it cannot read or understand. A unit without data is not a member, because a package installs one.
func FindInstalled(ctx context.Context, root string) (members []Installed) {
	add := func(m Installed) {
		if !slices.ContainsFunc(members, func(other Installed) bool { return samePath(other.DataDir, m.DataDir) }) {
			members = append(members, m)
		}
	}
	pod, err := Discover(ctx, Options{Root: root, Unit: NoUnit})
	if distribution, isManaged := errors.AsType[*DistributionError](err); isManaged {
		pod, _ = distribution.Member()
	}
	if pod.DataDir != "" {
		unit := map[string]string{"k3s": "k3s.service", "rke2": "rke2-server.service"}[pod.distribution]
		add(Installed{Name: pod.Name, DataDir: pod.DataDir, WALDir: pod.WALDir, Unit: unit, Manifest: pod.Manifest})
	}
	var opaqueUnit string // a unit whose data directory is unknown
	h := host{root: root}
	for _, p := range h.unitsFromFiles() {
		s, runsEtcd := h.readUnit(ctx, p)
		dir := s.values[flagDataDir]
		if dir == "" && filepath.IsAbs(s.Unit.claimedDataDir) { // a container usually mounts the directory at the same path
			dir = filepath.Join(root, s.Unit.claimedDataDir)
		}
		switch {
		case !runsEtcd:
		case dir != "" && mayHaveData(dir):
			add(Installed{Name: s.values[flagName], DataDir: dir, WALDir: s.values[flagWALDir], Unit: s.Unit.Name})
		case !s.IsComplete() || s.Unit.err != nil:
			opaqueUnit = s.Unit.Name
		}
	}
	// These are the directories of kubeadm and most installers, of Debian's package and of RHEL's.
	for _, dir := range []string{"/var/lib/etcd", "/var/lib/etcd/default", "/var/lib/etcd/default.etcd"} {
		dir = filepath.Join(root, dir)
		isKnown := slices.ContainsFunc(members, func(m Installed) bool { return within(m.DataDir, dir) || within(dir, m.DataDir) })
		if !isKnown && mayHaveData(filepath.Join(dir, "member")) {
			add(Installed{DataDir: dir, Unit: opaqueUnit})
		}
	}
	return members
}

// mayHaveData reports whether a directory has any content. Only etcd's user can read a data directory, but other users can still tell from
// its link count, which is then 2, that a directory has no subdirectories.
func mayHaveData(dir string) bool {
	entries, err := os.ReadDir(dir)
	if !errors.Is(err, fs.ErrPermission) {
		return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return entry.Name() != "lost+found" })
	}
	var stat syscall.Stat_t
	for syscall.Stat(dir, &stat) != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return stat.Nlink != 2
}
