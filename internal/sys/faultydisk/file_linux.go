package faultydisk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// file is an open file of a disk.
type file struct {
	*fs.LoopbackFile
	disk  *disk
	inode *fs.Inode
}

// path returns the file's current path on the disk, or a placeholder if the file was removed.
func (f *file) path() string {
	diskName, path, _ := strings.Cut(filepath.ToSlash(f.inode.Path(f.inode.Root())), "/")
	if diskName != filepath.Base(f.disk.dir) {
		return "a removed file"
	}
	return path
}

// PassthroughFd disables FUSE passthrough, which would let the kernel bypass this file system.
func (*file) PassthroughFd() (int, bool) { return 0, false }

// Write writes as much as fits on the disk. The caller retries the remainder, which then fails.
func (f *file) Write(ctx context.Context, data []byte, offset int64) (written uint32, errno syscall.Errno) {
	fits := f.claimSpace(offset, int64(len(data)))
	if fits == 0 && len(data) > 0 {
		return 0, f.countFailure(syscall.ENOSPC)
	}
	errno = f.change(ctx, Write, span{begin: offset, end: offset + fits}, func() (errno syscall.Errno) {
		written, errno = f.LoopbackFile.Write(ctx, data[:fits], offset)
		return errno
	})
	return written, f.countFailure(errno)
}

// Allocate implements fs.FileAllocater. Preallocated space stays writable when the disk becomes full.
func (f *file) Allocate(ctx context.Context, offset, size uint64, mode uint32) syscall.Errno {
	if f.disk.inState(Full) {
		return f.countFailure(syscall.ENOSPC)
	}
	end := int64(offset + size) // allocating overwrites nothing but may grow the file, so it is rolled back like a change of size
	return f.countFailure(f.change(ctx, Allocate, span{begin: end, end: end}, func() syscall.Errno {
		errno := f.LoopbackFile.Allocate(ctx, offset, size, mode)
		if errno == 0 {
			f.disk.preallocated[f.inode] = max(f.disk.preallocated[f.inode], end)
		}
		return errno
	}))
}

// Setattr implements fs.FileSetattrer. A change of size can be rolled back like a write.
func (f *file) Setattr(ctx context.Context, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	set := func() syscall.Errno { return f.LoopbackFile.Setattr(ctx, in, out) }
	if size, ok := in.GetSize(); ok {
		return f.change(ctx, Resize, span{begin: int64(size), end: int64(size)}, set)
	}
	return set()
}

// Fsync implements fs.FileFsyncer. It makes the file's writes and all directory changes survive a power loss.
func (f *file) Fsync(ctx context.Context, flags uint32) syscall.Errno {
	d := f.disk
	d.delaySync()
	return f.countFailure(d.do(ctx, Operation{Do: Sync, Path: f.path()}, func() syscall.Errno {
		errno := f.LoopbackFile.Fsync(ctx, flags)
		if errno != 0 {
			return errno
		}
		if log := d.undoLogs[f.inode.StableAttr().Ino]; log != nil {
			_ = log.file.Close() // the writes are durable and can no longer be rolled back
			delete(d.undoLogs, f.inode.StableAttr().Ino)
		}
		d.commitDirChanges()
		return 0
	}))
}

// span is the byte range that a change overwrites. An empty span sets the file size, and so affects everything from begin onward.
type span struct {
	begin int64
	end   int64
}

// change saves the bytes that a write will overwrite and then performs the write.
func (f *file) change(ctx context.Context, kind Change, affected span, write func() syscall.Errno) syscall.Errno {
	d := f.disk
	return d.do(ctx, Operation{Do: kind, Path: f.path()}, func() syscall.Errno {
		if err := f.saveUndoRecord(affected); err != nil {
			return fs.ToErrno(err)
		}
		return write()
	})
}

// saveUndoRecord adds the file's current size and the bytes in the affected range to its undo log. The caller must hold the disk's mutex.
func (f *file) saveUndoRecord(affected span) error {
	inode := f.inode.StableAttr().Ino
	log := f.disk.undoLogs[inode]
	if log == nil {
		reopened, err := f.reopen()
		if err != nil {
			return err
		}
		log = &undoLog{file: reopened}
		f.disk.undoLogs[inode] = log
	}
	info, err := log.file.Stat()
	if err != nil {
		return err
	}
	size := info.Size()
	end := min(affected.end, size)
	if affected.end <= affected.begin { // an empty span may truncate the file, so all data after it must be saved
		end = endOfData(log.file, affected.begin, size)
	}
	record := undoRecord{offset: affected.begin, size: size, bytes: make([]byte, max(0, end-affected.begin))}
	if _, err := log.file.ReadAt(record.bytes, affected.begin); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	log.records = append(log.records, record)
	return nil
}

// endOfData returns the offset, not before from, after which the file has only a hole. Restoring the file's size also restores that hole.
// etcd truncates 64 MB of preallocated WAL whenever it starts.
func endOfData(file *os.File, from, size int64) int64 {
	for {
		data, err := file.Seek(from, unix.SEEK_DATA)
		if errors.Is(err, syscall.ENXIO) {
			return from
		}
		if err == nil {
			from, err = file.Seek(data, unix.SEEK_HOLE)
		}
		if err != nil { // the file system does not report holes
			return size
		}
	}
}

// reopen returns a new read-write handle for the file, even if it has been renamed or removed.
func (f *file) reopen() (*os.File, error) {
	fd, ok := f.LoopbackFile.PassthroughFd()
	if !ok {
		return nil, errors.New("the file is closed")
	}
	return os.OpenFile(fmt.Sprintf("/proc/self/fd/%d", fd), os.O_RDWR, 0)
}
