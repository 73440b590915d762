package replay

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const scratchPrefix = ".etcd-drill-replay-"

// newScratch creates a private directory in parent, and removes any that a killed replay has left there. The directory is locked until
// remove is called.
func newScratch(parent string) (dir string, remove func() error, err error) {
	if parent, err = filepath.Abs(parent); err != nil {
		return "", nil, err
	}
	for _, old := range glob.In(parent, scratchPrefix+"*") {
		// A new directory may not have been locked yet.
		if info, err := os.Lstat(old); err == nil && info.IsDir() && time.Since(info.ModTime()) > time.Minute {
			if lock, err := lockDir(old); err == nil {
				_ = errors.Join(os.RemoveAll(old), lock.Close()) // it may belong to a different user
			}
		}
	}
	if dir, err = os.MkdirTemp(parent, scratchPrefix); err != nil {
		return "", nil, fmt.Errorf("create a temporary directory: %w", err)
	}
	lock, _ := lockDir(dir) // without locks, no directory is ever taken for a leftover
	return dir, func() error {
		defer lock.Close() //nolint:errcheck // read-only, and nil if there is no lock
		return os.RemoveAll(dir)
	}, nil
}

func lockDir(dir string) (*os.File, error) {
	file, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func existsError(path string) error {
	return fmt.Errorf("%s: %w. Specify a new file", shell.Path(path), fs.ErrExist)
}

// publish gives a finished file its final name durably. It never replaces a file.
func publish(from, to string) error {
	err := os.Link(from, to)
	if err != nil && !errors.Is(err, fs.ErrExist) { // the file system may have no hard links
		err = copyNew(from, to)
	}
	if errors.Is(err, fs.ErrExist) {
		return existsError(to)
	}
	if err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(to))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func copyNew(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Sync(), out.Close()); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}
