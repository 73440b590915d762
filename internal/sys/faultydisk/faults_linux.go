package faultydisk

import (
	"cmp"
	"context"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// blockBytes is the disk's allocation unit.
const blockBytes = 4096

// maxFreeBytes is the upper limit of the random free space on a Full disk. It exceeds the size of a database commit, so that the disk can
// fill up at any point during one.
const maxFreeBytes = 64 * blockBytes

// The range of sync latencies on a Slow disk.
const (
	minSyncDelay = 100 * time.Millisecond
	maxSyncDelay = 2 * time.Second
)

// setState sets the state. For Unreadable and LostPower, it also drops the kernel's page cache, so that reads reach this file system.
func (d *disk) setState(state State) error {
	err := d.switchState(state)
	if state == Unreadable || state == LostPower {
		d.dropCache()
	}
	return err
}

// inState reports whether the disk is in the given state.
func (d *disk) inState(state State) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state == state
}

// delaySync blocks for the sync delay if the disk is Slow, or until the state changes.
func (d *disk) delaySync() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state != Slow {
		return
	}
	d.affectedOps.Add(1)
	start := time.Now()
	deadline := start.Add(cmp.Or(time.Duration(d.syncDelay.Load()), minSyncDelay+rand.N(maxSyncDelay-minSyncDelay)))
	wake := time.AfterFunc(time.Until(deadline), func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.changed.Broadcast()
	})
	defer wake.Stop()
	for d.state == Slow && time.Now().Before(deadline) {
		d.changed.Wait()
	}
	if d.state == Slow {
		d.status.LongestDelay = max(d.status.LongestDelay, time.Since(start))
	}
}

// countFailure counts errno as an affected operation if it is EIO or ENOSPC, and returns it. In the Fails state, do has counted it.
func (f *file) countFailure(errno syscall.Errno) syscall.Errno {
	if (errno == syscall.EIO || errno == syscall.ENOSPC) && !f.disk.inState(Fails) {
		f.disk.affectedOps.Add(1)
	}
	return errno
}

// Release implements fs.FileReleaser.
func (f *file) Release(ctx context.Context) syscall.Errno {
	f.disk.openFiles.Delete(f)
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
	if d.state != Full {
		return size
	}
	end := offset + size
	if end <= d.preallocated[f.inode] || !f.needsAllocation(offset, end) { // the write goes to blocks that the file already owns
		return size
	}
	size = min(size, d.freeBytes)
	d.freeBytes -= size
	return size
}

// needsAllocation reports whether any part of the range is unallocated. If the file system does not report holes, only the part beyond the
// end of the file counts as unallocated.
func (f *file) needsAllocation(offset, end int64) bool {
	fd, ok := f.LoopbackFile.PassthroughFd()
	if !ok {
		return true
	}
	hole, err := unix.Seek(fd, offset, unix.SEEK_HOLE)
	return err != nil || hole < end // Seek fails if offset is at or beyond the end of the file
}
