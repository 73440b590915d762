package node

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// CheckData checks that etcd can start on a stopped member's existing files. versions are the cluster version and then the storage version
// that the files record; either may be empty. It changes nothing.
func (m Member) CheckData(ctx context.Context, versions ...string) []Problem {
	var p problems
	m.checkDataOwner(&p)
	if strings.Join(versions, "") != "" {
		own, _ := m.Version(ctx) // an unknown version is not checked
		m.checkDataVersion(&p, own, versions)
	}
	return p
}

// checkDataVersion detects a downgrade. Every etcd refuses a newer cluster version (MustDetectDowngrade in its server), but only 3.6 and
// later check the storage version; see recovery.CheckVersion. During a rolling upgrade, both are those of the oldest member.
func (m Member) checkDataVersion(p *problems, own string, versions []string) {
	minor := semver.MajorMinor("v" + own)
	for i, version := range versions {
		isChecked := minor != "" && (i == 0 || etcdversion.HasStorageVersion(own))
		if needed := semver.MajorMinor("v" + version); isChecked && semver.Compare(needed, minor) > 0 {
			p.add(ProblemVersion, true, "%s runs etcd %s, which refuses to start on data from version %s. Install etcd %s again",
				m.Startup.Source, own, version, needed[1:])
			return
		}
	}
}

// neededFile is a file or directory that etcd opens.
type neededFile struct {
	path string
	want fs.FileMode
}

// neededFiles omits files that etcd ignores, such as a copy of the database.
func (m Member) neededFiles() (files []neededFile) {
	snapDir := filepath.Join(m.DataDir, "member", "snap")
	for _, dir := range []string{m.DataDir, filepath.Dir(snapDir), snapDir, m.walDir()} {
		files = append(files, neededFile{path: dir, want: canRead | canWrite | canSearch})
	}
	for _, path := range append(glob.In(m.walDir(), "*.wal"), filepath.Join(snapDir, "db")) {
		files = append(files, neededFile{path: path, want: canRead | canWrite})
	}
	for _, path := range glob.In(snapDir, "*.snap") {
		files = append(files, neededFile{path: path, want: canRead})
	}
	return files
}

func (m Member) checkDataOwner(p *problems) {
	account := m.Account()
	if account == nil || m.DataDir == "" {
		return
	}
	var denied []string
	needsChmod := false
	for _, file := range m.neededFiles() {
		if info, err := os.Stat(file.path); err == nil && account.isDenied(file.path, file.want) {
			denied = append(denied, file.path)
			needsChmod = needsChmod || info.Mode().Perm()>>6&file.want != file.want
		}
	}
	if len(denied) == 0 {
		return
	}
	dirs := shell.Path(m.DataDir)
	if _, err := os.Stat(m.WALDir); err == nil {
		dirs += " " + shell.Path(m.WALDir)
	}
	fix := []string{fmt.Sprintf("chown -R -H %d:%d %s", account.UID, account.GID, dirs)} // -H, because a directory may be a symbolic link
	if needsChmod {
		fix = append(fix, "chmod -R u+rwX "+dirs)
	}
	unit := m.Startup.Unit
	p.add(ProblemOwner, true, "%s runs etcd as %s (User in %s), who cannot use %s because of its owner or permissions. Run `%s`",
		unit.Name, shell.Quote(account.Name), unit.fileThatSets("User="), shell.Path(denied[0]), strings.Join(fix, " && "))
	(*p)[len(*p)-1].Fix = fix
}
