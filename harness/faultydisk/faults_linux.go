package faultydisk

import (
	"context"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// blockBytes is the disk's allocation unit.
const blockBytes = 4096

// maxRoom is the upper limit of the random free space on a Full disk. It exceeds the size of a database commit, so that the disk can fill
// up at any point during one.
const maxRoom = 64 * blockBytes

// The range of sync latencies on a Slow disk.
const (
	minSync = 100 * time.Millisecond
	maxSync = 2 * time.Second
)

// behave sets the state. For Unreadable, it also invalidates the kernel's page cache, so that reads reach this file system.
func (d *disk) behave(state State) error {
	err := d.set(state)
	if state == Unreadable {
		for open := range d.opened.Range {
			_ = open.(*file).inode.NotifyContent(0, 0) // fails harmlessly if the file was closed
		}
	}
	return err
}

// inState reports whether the disk is in the given state.
func (d *disk) inState(state State) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state == state
}

// delaySync blocks for a random time if the disk is Slow, or until the state changes.
func (d *disk) delaySync() {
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

// countFailure counts errno as an affected operation if it is EIO or ENOSPC, and returns it.
func (f *file) countFailure(errno syscall.Errno) syscall.Errno {
	if errno == syscall.EIO || errno == syscall.ENOSPC {
		f.disk.hindered.Add(1)
	}
	return errno
}

// Release implements fs.FileReleaser.
func (f *file) Release(ctx context.Context) syscall.Errno {
	f.disk.opened.Delete(f)
	return f.LoopbackFile.Release(ctx)
}

// Read implements fs.FileReader.
func (f *file) Read(ctx context.Context, into []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	if f.disk.inState(Unreadable) {
		return nil, f.countFailure(syscall.EIO)
	}
	return f.LoopbackFile.Read(ctx, into, offset)
}

// claimSpace returns the number of bytes of a write that fit on the disk, and subtracts them from the free space.
func (f *file) claimSpace(offset, size int64) int64 {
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

// needsRoom reports whether any part of the range is unallocated. If the file system does not report holes, only the part beyond the end of
// the file counts as unallocated.
func (f *file) needsRoom(offset, end int64) bool {
	fd, ok := f.LoopbackFile.PassthroughFd()
	if !ok {
		return true
	}
	hole, err := unix.Seek(fd, offset, unix.SEEK_HOLE)
	return err != nil || hole < end // seeking beyond the end fails
}
