// Package filetree removes and changes directory trees without crossing a mount point. A user's script may have mounted a share anywhere
// in them.
package filetree

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// ErrMountPoint means that a removal has left a mounted file system untouched.
var ErrMountPoint = errors.New("is a mount point, so its files were not removed")

// ownerAll is all permissions of a file's owner.
const ownerAll = 0o700

// RemoveAll is like os.RemoveAll, but never enters a mount point, even if that is path itself or a bind mount of the same file system.
// It removes everything else, and returns ErrMountPoint for each one.
func RemoveAll(path string) error { return removeAt(unix.AT_FDCWD, path, path, false) }

// ForceRemoveAll is like RemoveAll, but also removes the current user's read-only directories.
func ForceRemoveAll(path string) error { return removeAt(unix.AT_FDCWD, path, path, true) }

// removeAt removes an entry of the directory with the descriptor parent. path is only for errors.
//
// It enters a directory only after rmdir(2) has said that it is not empty. For a mount point, rmdir fails with EBUSY instead.
func removeAt(parent int, name, path string, force bool) error {
	err := unlinkAt(parent, name, 0)
	if err != nil && !errors.Is(err, unix.ENOENT) {
		dirErr := unlinkAt(parent, name, unix.AT_REMOVEDIR)
		if errors.Is(dirErr, unix.ENOTEMPTY) || errors.Is(dirErr, unix.EEXIST) {
			if err := removeEntries(parent, name, path, force); err != nil {
				return err
			}
			dirErr = unlinkAt(parent, name, unix.AT_REMOVEDIR)
		}
		if errors.Is(dirErr, unix.EBUSY) {
			return problem.Next(fmt.Errorf("%s %w", path, ErrMountPoint), "Unmount it with `umount %s`", shell.Quote(path))
		}
		if !errors.Is(dirErr, unix.ENOTDIR) {
			err = dirErr
		}
	}
	return removalError(path, err)
}

// removeEntries empties a directory. It returns every mount point, but only the first of the other errors.
func removeEntries(parent int, name, path string, force bool) error {
	var stat unix.Stat_t
	if force && unix.Fstatat(parent, name, &stat, unix.AT_SYMLINK_NOFOLLOW) == nil && stat.Mode&ownerAll != ownerAll {
		_ = unix.Fchmodat(parent, name, ownerAll, 0) // the removal reports what remains
	}
	var fd int
	err := uninterrupted(func() (err error) {
		fd, err = unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		return err
	})
	if err != nil {
		return removalError(path, err)
	}
	dir := os.NewFile(uintptr(fd), path)
	defer dir.Close() //nolint:errcheck // read-only
	entries, err := dir.Readdirnames(0)
	first := removalError(path, err)
	var mounts error
	for _, entry := range entries {
		if err := removeAt(fd, entry, filepath.Join(path, entry), force); errors.Is(err, ErrMountPoint) {
			mounts = errors.Join(mounts, err)
		} else {
			first = cmp.Or(first, err)
		}
	}
	return errors.Join(mounts, first)
}

func removalError(path string, err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return &fs.PathError{Op: "remove", Path: path, Err: err}
}

func unlinkAt(parent int, name string, flags int) error {
	return uninterrupted(func() error { return unix.Unlinkat(parent, name, flags) })
}

// uninterrupted repeats a system call that a signal has interrupted, which happens on FUSE and network file systems.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// MountPoints returns the mount points below a directory, as far as they can be determined.
func MountPoints(dir string) (points []string) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil
	}
	mounts, _ := mountinfo.GetMounts(mountinfo.PrefixFilter(dir)) // RemoveAll does not depend on the list
	for _, mount := range mounts {
		if mount.Mountpoint != dir && !slices.Contains(points, mount.Mountpoint) {
			points = append(points, mount.Mountpoint)
		}
	}
	return points
}

// Walk is like filepath.WalkDir, but skips the mount points below root.
func Walk(root string, visit fs.WalkDirFunc) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != root {
			if mounted, _ := mountinfo.Mounted(path); mounted { // the walk reports an inaccessible directory
				return fs.SkipDir
			}
		}
		return visit(path, entry, err)
	})
}

// Grant gives the owner all permissions on root and the directories below it, as far as it can. It does not follow links.
func Grant(root string) {
	_ = Walk(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil //nolint:nilerr // continue with the other directories
		}
		if info, err := entry.Info(); err == nil && info.Mode()&ownerAll != ownerAll {
			_ = os.Chmod(path, info.Mode()|ownerAll) // the removal reports what remains
		}
		return nil
	})
}
