package ownrecovery

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/capability"
)

// lostAndFound is in every data directory that is the root of an ext4 volume.
const lostAndFound = "lost+found"

// FillFrom copies the files of a stopped member to the request's directories.
func (r RestoreRequest) FillFrom(ctx context.Context, disk harness.Disk) error {
	lister, ok := disk.(capability.Lister)
	if !ok {
		return harness.Unsupported("the runtime cannot list a member's files")
	}
	names, err := lister.List(ctx)
	if err != nil {
		return err
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".tmp") }) {
		target := filepath.Join(r.DataDir, name)
		if inWAL, isSeparate := strings.CutPrefix(name, harness.WALName+"/"); isSeparate {
			target = filepath.Join(r.WALDir, inWAL)
		}
		if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
			return err
		}
		file, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		if err := errors.Join(disk.Fetch(ctx, name, file), file.Close()); err != nil {
			return err
		}
	}
	return os.MkdirAll(filepath.Join(r.DataDir, lostAndFound), 0o700)
}

// Version identifies the state of the database and the WAL in the request's directories by their files' times.
func (r RestoreRequest) Version() (version string) {
	for _, path := range append(glob.In(Directory{RestoreRequest: r}.walDir(), "*.wal"), filepath.Join(r.DataDir, databasePath)) {
		if info, err := os.Stat(path); err == nil {
			version += fmt.Sprintln(path, info.ModTime())
		}
	}
	return version
}

// isFilled reports whether the data directory, which need not exist, has anything of etcd's.
func (r RestoreRequest) isFilled() bool {
	entries, _ := os.ReadDir(r.DataDir)
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return entry.Name() != lostAndFound })
}
