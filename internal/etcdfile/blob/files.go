// Package blob examines backups as plain files, without opening them as databases. It verifies checksums and sizes, and detects files that
// are in use.
package blob

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// DBFile is the path of a member's database, relative to its data directory.
const DBFile = "member/snap/db"

// HeldOpen reports whether a process has the database open for writing, in which case bbolt holds an exclusive lock on the file (flock in
// bbolt's bolt_unix.go). The test briefly takes a shared lock, which delays a server that starts at the same moment.
func HeldOpen(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false // the error is reported when the backup is read
	}
	defer file.Close() //nolint:errcheck // read-only file; closing it releases the lock
	return errors.Is(unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// OpenForWriting reports whether a process has the file open for writing. It works only on Linux, and only for local processes that the
// user may inspect.
func OpenForWriting(path string) bool {
	file, err := os.Stat(path)
	if err != nil {
		return false // the error is reported when the backup is read
	}
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is valid
	return slices.ContainsFunc(descriptors, func(descriptor string) bool {
		link, err := os.Lstat(descriptor) // the link's permissions reflect the descriptor's access mode
		if err != nil || link.Mode()&0o200 == 0 {
			return false
		}
		open, err := os.Stat(descriptor)
		return err == nil && os.SameFile(file, open)
	})
}

// OpenSource opens a backup for reading. It returns a *recovery.SourceError if that fails or if the path is not a regular file.
func OpenSource(path string) (*os.File, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, &recovery.SourceError{Path: path, Fault: recovery.ErrUnreadable, Cause: err}
	}
	if info, err := in.Stat(); err != nil || !info.Mode().IsRegular() {
		sourceErr := &recovery.SourceError{Path: path, Fault: recovery.ErrUnreadable, Why: "it is not a regular file", Cause: err}
		return nil, errors.Join(sourceErr, in.Close())
	}
	return in, nil
}
