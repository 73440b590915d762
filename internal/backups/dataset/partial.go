package dataset

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// partialPattern matches the directories in which snapshots are generated. Such a directory is locked while it is in use. Its parent is
// locked while it is created or removed, so that a new directory is never mistaken for an abandoned one.
const partialPattern = ".making-*"

// Clean removes the partial snapshots that killed processes have left in dir. It returns the directories that it has removed or, if dryRun
// is set, would remove.
func Clean(dir string, dryRun bool) (removed []string, err error) {
	partials := glob.In(dir, partialPattern)
	if len(partials) == 0 {
		return nil, nil
	}
	parent, err := lockDir(dir, filelock.Wait)
	if err != nil {
		return nil, err
	}
	defer parent.Close() //nolint:errcheck // read-only
	for _, partial := range partials {
		lock, err := lockDir(partial, filelock.Try)
		if errors.Is(err, filelock.ErrHeld) || errors.Is(err, fs.ErrNotExist) {
			continue // in use, or finished in the meantime
		}
		if err != nil {
			return removed, err
		}
		if !dryRun {
			err = filetree.RemoveAll(partial)
		}
		if err := errors.Join(err, lock.Close()); err != nil {
			return removed, err
		}
		removed = append(removed, partial)
	}
	return removed, nil
}

// newPartial creates a directory for a partial snapshot. Clean keeps the directory until the result is closed.
func newPartial(dir string) (*os.File, error) {
	parent, err := lockDir(dir, filelock.Wait)
	if err != nil {
		return nil, err
	}
	defer parent.Close() //nolint:errcheck // read-only
	partial, err := os.MkdirTemp(dir, partialPattern)
	if err != nil {
		return nil, err
	}
	return lockDir(partial, filelock.Wait)
}

// lockDir opens a directory and locks it with the given function.
func lockDir(dir string, lock func(*os.File) error) (*os.File, error) {
	file, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := lock(file); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), file.Close())
	}
	return file, nil
}
