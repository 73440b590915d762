// Package scratch provides the temporary directories of commands that have no run directory. They hold extracted backups, and therefore
// secrets, so Clean can find them after the command was killed.
package scratch

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// Owner is the command that a directory belongs to.
type Owner string

// The owners.
const (
	Inspect Owner = "inspect"
	Replay  Owner = "replay"
	Restore Owner = "restore"
	Runbook Owner = "runbook"
)

const namePrefix = ".etcd-drill-"

func (o Owner) prefix() string { return namePrefix + string(o) + "-" }

// OwnerOf returns the owner of a temporary directory, based on its name. It returns "" for any other path.
func OwnerOf(path string) Owner {
	for _, owner := range []Owner{Inspect, Replay, Restore, Runbook} {
		if strings.HasPrefix(filepath.Base(path), owner.prefix()) {
			return owner
		}
	}
	return ""
}

// New creates a private directory in parent, and removes any that a killed command has left there. The directory is locked until
// remove is called. A link in stateDir, if that is writable, lets Clean find it.
func New(owner Owner, parent, stateDir string) (dir string, remove func() error, err error) {
	if parent, err = filepath.Abs(parent); err != nil {
		return "", nil, err
	}
	_, _ = Clean(false, parent) // they may belong to a different user
	dir = filepath.Join(parent, owner.prefix()+rand.Text()[:10])
	link := filepath.Join(stateDir, filepath.Base(dir))
	if stateDir == "" || os.MkdirAll(stateDir, 0o700) != nil || os.Symlink(dir, link) != nil {
		link = ""
	}
	if err = os.Mkdir(dir, 0o700); err != nil {
		return "", nil, errors.Join(fmt.Errorf("cannot create a temporary directory in %s: %w", parent, err), filetree.RemoveAll(link))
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

// Clean removes the temporary directories of killed commands. It looks for them, and for links to them, in the given directories.
// It returns those that it has removed or, if dryRun is set, would remove.
func Clean(dryRun bool, parents ...string) (removed []string, err error) {
	for _, parent := range parents {
		for _, entry := range glob.In(parent, namePrefix+"*") {
			if OwnerOf(entry) == "" {
				continue
			}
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

// leftover is the temporary directory of a killed command.
type leftover struct {
	dir  string
	lock *os.File // nil if the directory no longer exists, so that only its link is left
}

// claimLeftover decides whether entry is the directory of a killed command, or a link to one. If so, it locks the directory.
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
	// A command creates its link, then its directory, and fills that only after it has locked it.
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
