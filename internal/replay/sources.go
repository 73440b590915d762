package replay

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/wal"
	"github.com/etcd-drill/etcd-drill/recovery/intake"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// source is one member's WAL.
type source struct {
	*wal.Log
	// name is the directory as the user knows it, which differs from Dir for an archive.
	name string
	// database is the path of the member's database. It is empty if there is none, or if the member is running.
	database string
	// bumpedTo is the revision at which the member's cluster was restored, if its database shows that.
	bumpedTo int64
	// related lists the WALs with which this one shares entries.
	related []*source
}

// nameOf returns the path of one of the WAL's files as the user knows it.
func (s *source) nameOf(file string) string { return filepath.Join(s.name, filepath.Base(file)) }

// openSources opens the WALs in the arguments. The first argument may be only a backup. It reports whether that argument has a WAL.
func (r *replay) openSources(ctx context.Context) (firstHasWAL bool, err error) {
	for i, path := range r.Paths {
		isBackup := i == 0 && len(r.Paths) > 1
		info, err := os.Stat(path)
		if err != nil {
			return false, err
		}
		var dirs []string
		root := path
		switch {
		case isBackup && !info.IsDir():
		case isBackup: // a directory of backups may contain old copies of data directories
			dirs = walDirOf(path)
		case info.IsDir():
			dirs, err = findWALDirs(path)
		default:
			offer := intake.Offer{Path: path, Dir: filepath.Join(r.scratch, "archives"), MaxBytes: r.MaxBytes}
			if root, err = intake.Extract(ctx, offer); err == nil && root != "" {
				dirs, err = findWALDirs(root)
			}
		}
		if err != nil {
			return false, err
		}
		if len(dirs) == 0 && !isBackup {
			return false, fmt.Errorf("%w in %s. Specify a member's data directory, its --wal-dir, or an archive of either",
				ErrNoWAL, shell.Path(path))
		}
		firstHasWAL = firstHasWAL || i == 0 && len(dirs) > 0
		for _, dir := range dirs {
			if err := r.openSource(ctx, dir, filepath.Join(path, strings.TrimPrefix(dir, filepath.Clean(root)))); err != nil {
				return false, err
			}
		}
	}
	return firstHasWAL, reconcile(r.sources)
}

func (r *replay) openSource(ctx context.Context, dir, name string) error {
	r.Progress("reading " + shell.Path(name))
	log, err := wal.Open(dir)
	if err != nil {
		return err
	}
	s := &source{Log: log, name: name}
	r.sources = append(r.sources, s)
	database := filepath.Join(filepath.Dir(dir), "snap", "db")
	if _, err := os.Stat(database); err != nil || log.Running {
		return context.Cause(ctx)
	}
	s.database = database
	peeked, err := offline.Peek(ctx, r.Worker, []string{database})
	if err == nil {
		s.bumpedTo = peeked[0].BumpedTo
	}
	return err
}

// walDirOf returns the WAL directory of a data directory, a member directory or a WAL directory, if there is one.
func walDirOf(dir string) []string {
	for _, candidate := range []string{filepath.Join(dir, "member", "wal"), filepath.Join(dir, "wal"), filepath.Clean(dir)} {
		if names, _ := wal.Files(candidate); len(names) > 0 { // findWALDirs reports an unreadable directory
			return []string{candidate}
		}
	}
	return nil
}

// findWALDirs returns the directory's own WAL or, if it has none, those below it. It skips the data that the restore command has kept.
func findWALDirs(root string) (dirs []string, err error) {
	if own := walDirOf(root); own != nil {
		return own, nil
	}
	entries, err := os.ReadDir(root)
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "journal.json" }) {
		return nil, nil
	}
	for _, entry := range entries {
		if !entry.IsDir() || entry.Name() == "lost+found" || strings.HasPrefix(entry.Name(), scratchPrefix) {
			continue
		}
		below, belowErr := findWALDirs(filepath.Join(root, entry.Name()))
		if !errors.Is(belowErr, fs.ErrNotExist) {
			err = errors.Join(err, belowErr)
		}
		dirs = append(dirs, below...)
	}
	return dirs, err
}
