package replay

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const scratchPrefix = ".etcd-drill-replay-"

// newScratch creates a private directory in parent, and removes any that a killed replay has left there. The directory is locked until
// remove is called. A link in stateDir, if that is writable, lets Clean find it.
func newScratch(parent, stateDir string) (dir string, remove func() error, err error) {
	if parent, err = filepath.Abs(parent); err != nil {
		return "", nil, err
	}
	_, _ = Clean(false, parent) // they may belong to a different user
	dir = filepath.Join(parent, scratchPrefix+rand.Text()[:10])
	link := filepath.Join(stateDir, filepath.Base(dir))
	if stateDir == "" || os.MkdirAll(stateDir, 0o700) != nil || os.Symlink(dir, link) != nil {
		link = ""
	}
	if err = os.Mkdir(dir, 0o700); err != nil {
		return "", nil, errors.Join(fmt.Errorf("create a temporary directory: %w", err), filetree.RemoveAll(link))
	}
	lock, _ := lockDir(dir) // without locks, no directory is ever taken for a leftover
	return dir, func() error {
		defer lock.Close() //nolint:errcheck // read-only, and nil if there is no lock
		if err := filetree.RemoveAll(dir); err != nil {
			return err
		}
		return filetree.RemoveAll(link)
	}, nil
}

// Clean removes the temporary directories of killed replays, which contain secrets. It looks for them, and for links to them, in the given
// directories. It returns those that it has removed or, if dryRun is set, would remove.
func Clean(dryRun bool, parents ...string) (removed []string, err error) {
	for _, parent := range parents {
		for _, entry := range glob.In(parent, scratchPrefix+"*") {
			left, ok := claimLeftover(entry)
			if !ok {
				continue
			}
			if left.lock != nil && !slices.Contains(removed, left.dir) {
				removed = append(removed, left.dir)
			}
			if !dryRun {
				err = errors.Join(err, filetree.RemoveAll(left.dir), filetree.RemoveAll(entry))
			}
			_ = left.lock.Close() // read-only, and may be nil
		}
	}
	return removed, err
}

// leftover is the temporary directory of a killed replay.
type leftover struct {
	dir  string
	lock *os.File // nil if the directory no longer exists, so that only its link is left
}

// claimLeftover decides whether entry is the directory of a killed replay, or a link to one. If so, it locks the directory.
func claimLeftover(entry string) (_ leftover, ok bool) {
	dir, _ := filepath.Abs(entry) // without a working directory, nothing is found
	if target, err := os.Readlink(entry); err == nil && filepath.Base(target) == filepath.Base(entry) {
		dir = target
	}
	info, err := os.Lstat(entry)
	if err != nil {
		return leftover{}, false
	}
	content, err := os.ReadDir(dir)
	isGone := errors.Is(err, fs.ErrNotExist)
	// A replay creates its link, then its directory, and fills that only after it has locked it.
	if mayBeStarting := len(content) == 0 && time.Since(info.ModTime()) < time.Minute; mayBeStarting {
		return leftover{}, false
	}
	if isGone {
		return leftover{dir: dir}, true
	}
	lock, err := lockDir(dir)
	return leftover{dir: dir, lock: lock}, err == nil
}

func lockDir(dir string) (*os.File, error) {
	file, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func existsError(path string) error {
	return problem.Next(fmt.Errorf("%s: %w", shell.Path(path), fs.ErrExist), "Specify a new file")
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
