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
)

// file is an open file of a disk.
type file struct {
	*fs.LoopbackFile
	disk  *disk
	inode *fs.Inode
}

// path is the present one on the disk; a file that was removed has none.
func (f *file) path() string {
	top, path, _ := strings.Cut(filepath.ToSlash(f.inode.Path(f.inode.Root())), "/")
	if top != filepath.Base(f.disk.folder) {
		return "a removed file"
	}
	return path
}

// PassthroughFd keeps the kernel from writing to the file without asking.
func (*file) PassthroughFd() (int, bool) { return 0, false }

// Write writes what fits on the disk. The rest comes in a further call, which fails.
func (f *file) Write(ctx context.Context, data []byte, offset int64) (written uint32, errno syscall.Errno) {
	fits := f.take(offset, int64(len(data)))
	if fits == 0 && len(data) > 0 {
		return 0, f.counted(syscall.ENOSPC)
	}
	errno = f.change(ctx, Write, span{offset, offset + fits}, func() (errno syscall.Errno) {
		written, errno = f.LoopbackFile.Write(ctx, data[:fits], offset)
		return errno
	})
	return written, f.counted(errno)
}

func (f *file) Allocate(ctx context.Context, offset, size uint64, mode uint32) syscall.Errno {
	if f.disk.is(Full) {
		return f.counted(syscall.ENOSPC)
	}
	end := int64(offset + size)
	return f.counted(f.change(ctx, Allocate, span{end, end}, func() syscall.Errno {
		errno := f.LoopbackFile.Allocate(ctx, offset, size, mode)
		if errno == 0 {
			f.disk.reserved[f.inode] = max(f.disk.reserved[f.inode], end)
		}
		return errno
	}))
}

func (f *file) Setattr(ctx context.Context, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	set := func() syscall.Errno { return f.LoopbackFile.Setattr(ctx, in, out) }
	if size, ok := in.GetSize(); ok {
		return f.change(ctx, Resize, span{int64(size), int64(size)}, set)
	}
	return set()
}

func (f *file) Fsync(ctx context.Context, flags uint32) syscall.Errno {
	d := f.disk
	d.waitSlowly()
	return f.counted(d.do(ctx, Operation{Do: Sync, Path: f.path()}, func() syscall.Errno {
		errno := f.LoopbackFile.Fsync(ctx, flags)
		if errno != 0 {
			return errno
		}
		if u := d.files[f.inode.StableAttr().Ino]; u != nil {
			_ = u.file.Close() // synced
			delete(d.files, f.inode.StableAttr().Ino)
		}
		d.keepNames()
		return 0
	}))
}

// span is the part of a file that a change replaces. One that ends where it begins sets the size of the file and may cut off all that is
// behind.
type span struct{ begin, end int64 }

// change keeps what a write will replace, and makes the write.
func (f *file) change(ctx context.Context, what Change, at span, write func() syscall.Errno) syscall.Errno {
	d := f.disk
	return d.do(ctx, Operation{Do: what, Path: f.path()}, func() syscall.Errno {
		u := d.files[f.inode.StableAttr().Ino]
		if u == nil {
			own, err := f.reopen()
			if err != nil {
				return fs.ToErrno(err)
			}
			u = &unsynced{file: own}
			d.files[f.inode.StableAttr().Ino] = u
		}
		info, err := u.file.Stat()
		if err != nil {
			return fs.ToErrno(err)
		}
		size := info.Size()
		replaced := size
		if at.end > at.begin {
			replaced = min(at.end, size)
		}
		kept := content{offset: at.begin, size: size, bytes: make([]byte, max(0, replaced-at.begin))}
		if _, err := u.file.ReadAt(kept.bytes, at.begin); err != nil && !errors.Is(err, io.EOF) {
			return fs.ToErrno(err)
		}
		u.old = append(u.old, kept)
		return write()
	})
}

// reopen opens the file again, for reading too, whatever its name is by now.
func (f *file) reopen() (*os.File, error) {
	fd, ok := f.LoopbackFile.PassthroughFd()
	if !ok {
		return nil, errors.New("the file is closed")
	}
	return os.OpenFile(fmt.Sprintf("/proc/self/fd/%d", fd), os.O_RDWR, 0)
}
