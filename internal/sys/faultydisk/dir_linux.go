package faultydisk

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// dirChange is an unsynced change to a directory, which a power loss rolls back.
type dirChange struct {
	undo    func() error
	removed *removedEntry // the entry that the change removed, if any
}

// commitDirChanges makes all directory changes durable. Syncing any file or directory has this effect, because the ext4 and XFS journals
// preserve the order of changes.
func (d *disk) commitDirChanges() {
	for _, change := range d.dirChanges {
		change.removed.release()
	}
	d.dirChanges = nil
}

// revertDirChanges rolls back the directory changes since the last sync.
func (d *disk) revertDirChanges() (err error) {
	for _, change := range slices.Backward(d.dirChanges) {
		err = errors.Join(err, change.undo())
	}
	d.commitDirChanges()
	return err
}

// addEntry runs change, which creates the named entry in this directory, and records how to undo it.
func (n *node) addEntry(ctx context.Context, kind Change, name string, change func() syscall.Errno) syscall.Errno {
	d, path := n.resolve(name)
	return d.do(ctx, Operation{Do: kind, Path: path}, func() syscall.Errno {
		errno := change()
		if errno == 0 {
			d.dirChanges = append(d.dirChanges, dirChange{undo: func() error { return os.Remove(filepath.Join(d.dir, path)) }})
		}
		return errno
	})
}

// removeEntry runs change, which removes the named entry from this directory, and records how to undo it.
func (n *node) removeEntry(ctx context.Context, kind Change, name string, change func() syscall.Errno) syscall.Errno {
	d, path := n.resolve(name)
	return d.do(ctx, Operation{Do: kind, Path: path}, func() syscall.Errno {
		removed, err := saveEntry(filepath.Join(d.dir, path))
		if err != nil {
			return fs.ToErrno(err)
		}
		errno := change()
		if errno != 0 {
			removed.release()
			return errno
		}
		undo := func() error { return removed.restore(filepath.Join(d.dir, path)) }
		d.dirChanges = append(d.dirChanges, dirChange{undo: undo, removed: removed})
		return 0
	})
}

// Mkdir implements fs.NodeMkdirer.
func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (inode *fs.Inode, errno syscall.Errno) {
	errno = n.addEntry(ctx, Mkdir, name, func() (errno syscall.Errno) {
		inode, errno = n.LoopbackNode.Mkdir(ctx, name, mode, out)
		return errno
	})
	return inode, errno
}

// Symlink implements fs.NodeSymlinker.
func (n *node) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut) (inode *fs.Inode, errno syscall.Errno) {
	errno = n.addEntry(ctx, Link, name, func() (errno syscall.Errno) {
		inode, errno = n.LoopbackNode.Symlink(ctx, target, name, out)
		return errno
	})
	return inode, errno
}

// Link implements fs.NodeLinker.
func (n *node) Link(
	ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut,
) (inode *fs.Inode, errno syscall.Errno) {
	other, ok := target.(*node)
	if !ok {
		return nil, syscall.EXDEV
	}
	errno = n.addEntry(ctx, Link, name, func() (errno syscall.Errno) {
		inode, errno = n.LoopbackNode.Link(ctx, other.LoopbackNode, name, out)
		return errno
	})
	return inode, errno
}

// Unlink implements fs.NodeUnlinker.
func (n *node) Unlink(ctx context.Context, name string) syscall.Errno {
	return n.removeEntry(ctx, Unlink, name, func() syscall.Errno { return n.LoopbackNode.Unlink(ctx, name) })
}

// Rmdir implements fs.NodeRmdirer.
func (n *node) Rmdir(ctx context.Context, name string) syscall.Errno {
	return n.removeEntry(ctx, Rmdir, name, func() syscall.Errno { return n.LoopbackNode.Rmdir(ctx, name) })
}

// Rename implements fs.NodeRenamer.
func (n *node) Rename(ctx context.Context, name string, newParent fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	target, ok := newParent.(*node)
	if !ok {
		return syscall.EXDEV
	}
	d, from := n.resolve(name)
	targetDisk, to := target.resolve(newName)
	// Each disk acts as a separate file system: entries cannot move between disks, and a disk's root (the empty path) cannot be renamed.
	if targetDisk != d || from == "" || to == "" {
		return syscall.EXDEV
	}
	op := Operation{Do: Rename, Path: from, To: to}
	if flags&unix.RENAME_EXCHANGE != 0 {
		op.Do = Exchange
	}
	return d.do(ctx, op, func() syscall.Errno {
		oldPath := filepath.Join(d.dir, from)
		newPath := filepath.Join(d.dir, to)
		var replaced *removedEntry
		if op.Do == Rename {
			var err error
			if replaced, err = saveEntry(newPath); err != nil && !errors.Is(err, os.ErrNotExist) {
				return fs.ToErrno(err)
			}
		}
		if errno := n.LoopbackNode.Rename(ctx, name, target.LoopbackNode, newName, flags); errno != 0 {
			replaced.release()
			return errno
		}
		d.dirChanges = append(d.dirChanges, dirChange{
			removed: replaced,
			undo: func() error {
				err := unix.Renameat2(unix.AT_FDCWD, newPath, unix.AT_FDCWD, oldPath, uint(flags)&unix.RENAME_EXCHANGE)
				if replaced != nil {
					err = errors.Join(err, replaced.restore(newPath))
				}
				return err
			},
		})
		return 0
	})
}

// removedEntry holds the data needed to restore a removed file, symbolic link or empty directory.
type removedEntry struct {
	info   os.FileInfo
	target string   // target of a symbolic link
	file   *os.File // kept open to preserve the content
}

// saveEntry captures the entry at path before it is removed or replaced.
func saveEntry(path string) (*removedEntry, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	removed := &removedEntry{info: info}
	switch {
	case info.Mode().IsRegular():
		removed.file, err = os.Open(path)
	case info.Mode()&os.ModeSymlink != 0:
		removed.target, err = os.Readlink(path)
	}
	return removed, err
}

// release closes the saved file, if any. The receiver may be nil.
func (r *removedEntry) release() {
	if r != nil && r.file != nil {
		_ = r.file.Close() // read-only
	}
}

// restore recreates the entry at path, with its owner.
func (r *removedEntry) restore(path string) error {
	if err := r.recreate(path); err != nil {
		return err
	}
	owner := r.info.Sys().(*syscall.Stat_t) //nolint:forcetypeassert // always on Linux
	return os.Lchown(path, int(owner.Uid), int(owner.Gid))
}

func (r *removedEntry) recreate(path string) error {
	switch {
	case r.info.IsDir():
		return os.Mkdir(path, r.info.Mode().Perm())
	case r.file == nil:
		return os.Symlink(r.target, path)
	}
	restored, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, r.info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(restored, r.file)
	return errors.Join(err, restored.Close())
}
