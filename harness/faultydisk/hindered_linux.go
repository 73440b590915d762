package faultydisk

import (
	"context"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// blockBytes is what a disk gives to a file at once.
const blockBytes = 4096

// maxRoom is more than a commit of a database takes, so that the disk is full at any moment of one.
const maxRoom = 64 * blockBytes

// The time of a sync on a Slow disk.
const (
	minSync = 100 * time.Millisecond
	maxSync = 2 * time.Second
)

// behave sets the state, and has it apply to what the kernel holds in memory.
func (d *disk) behave(state State) error {
	err := d.set(state)
	if state == Unreadable {
		for open := range d.opened.Range {
			_ = open.(*file).inode.NotifyContent(0, 0) // the kernel must read it again; a file that was closed needs nothing
		}
	}
	return err
}

// is tells whether the disk is in this state.
func (d *disk) is(state State) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state == state
}

// waitSlowly returns when a Slow disk is ready for a sync.
func (d *disk) waitSlowly() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state != Slow {
		return
	}
	d.hindered.Add(1)
	ready := time.Now().Add(minSync + rand.N(maxSync-minSync))
	wake := time.AfterFunc(time.Until(ready), func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.changed.Broadcast()
	})
	defer wake.Stop()
	for d.state == Slow && time.Now().Before(ready) {
		d.changed.Wait()
	}
}

// counted counts an operation that was refused.
func (f *file) counted(errno syscall.Errno) syscall.Errno {
	if errno == syscall.EIO || errno == syscall.ENOSPC {
		f.disk.hindered.Add(1)
	}
	return errno
}

func (f *file) Release(ctx context.Context) syscall.Errno {
	f.disk.opened.Delete(f)
	return f.LoopbackFile.Release(ctx)
}

func (f *file) Read(ctx context.Context, into []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	if f.disk.is(Unreadable) {
		return nil, f.counted(syscall.EIO)
	}
	return f.LoopbackFile.Read(ctx, into, offset)
}

// take returns how many bytes of a write fit on the disk, and takes their place.
func (f *file) take(offset, size int64) int64 {
	d := f.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state != Full || offset+size <= d.reserved[f.inode] || !f.needsRoom(offset, offset+size) {
		return size
	}
	size = min(size, d.room)
	d.room -= size
	return size
}

// needsRoom tells whether a part of the file has no place on the disk yet. Where the file system does not tell holes, that is the part
// behind the end of the file.
func (f *file) needsRoom(offset, end int64) bool {
	fd, ok := f.LoopbackFile.PassthroughFd()
	if !ok {
		return true
	}
	hole, err := unix.Seek(fd, offset, unix.SEEK_HOLE)
	return err != nil || hole < end // an offset behind the end is an error
}
