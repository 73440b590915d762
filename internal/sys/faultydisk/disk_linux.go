package faultydisk

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
)

// server holds the disks of one mount.
type server struct {
	dir   string // the backing directory
	mu    sync.Mutex
	disks map[string]*disk
}

// disk returns the named disk, creating its state on first use.
func (s *server) disk(name string) *disk {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.disks[name] == nil {
		d := &disk{
			dir:          filepath.Join(s.dir, name),
			undoLogs:     map[uint64]*undoLog{},
			preallocated: map[*fs.Inode]int64{},
		}
		d.changed = sync.NewCond(&d.mu)
		s.disks[name] = d
	}
	return s.disks[name]
}

// failAllDisks puts every disk in the Fails state, which unblocks the operations that are waiting for a hanging disk.
func (s *server) failAllDisks() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.disks {
		_ = d.switchState(Fails) // only LostPower can return an error
	}
}

// disk is a directory whose changes can be delayed, failed and rolled back.
type disk struct {
	dir        string
	mu         sync.Mutex
	changed    *sync.Cond // signaled when the state changes or a sync delay expires
	state      State
	status     Status
	undoLogs   map[uint64]*undoLog // files with unsynced writes, by inode number
	dirChanges []dirChange         // directory changes since the last sync
	recorder   recorder
	released   string // the path of a file that the Hangs state does not affect, or empty

	affectedOps  atomic.Int64        // operations delayed or failed since the state was set
	syncDelay    atomic.Int64        // the time.Duration of each sync while the disk is Slow, or 0 for a random one
	freeBytes    int64               // space left while the disk is Full
	preallocated map[*fs.Inode]int64 // offset up to which each file has been preallocated
	openFiles    sync.Map            // set of open *file values
}

// undoLog holds the data needed to roll back the writes to a file since its last sync.
type undoLog struct {
	file    *os.File
	records []undoRecord
}

// undoRecord holds the data needed to roll back one change to a file's content.
type undoRecord struct {
	offset int64  // position of bytes in the file
	size   int64  // size of the whole file before the change
	bytes  []byte // the content that the change replaced
}

// switchState changes the state, resets the count of affected operations and picks a random amount of free space for the Full state. For
// LostPower, it rolls back all unsynced changes and leaves the disk in the Works state.
func (d *disk) switchState(state State) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.affectedOps.Store(0)
	d.status.LongestDelay = 0
	d.freeBytes = rand.Int64N(maxFreeBytes/blockBytes) * blockBytes
	var err error
	d.state = state
	d.released = ""
	if state == LostPower {
		err = d.revert()
		d.state = Works
	}
	if err == nil {
		d.status.State = state
	}
	d.changed.Broadcast()
	return err
}

func (d *disk) readStatus() Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.status
}

// release exempts the file from the Hangs state until the state is set again.
func (d *disk) release(path string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.released = path
	d.changed.Broadcast()
}

// revert rolls back all unsynced changes, newest first. File contents are reverted before directory entries, because restoring a removed
// file copies its content.
func (d *disk) revert() (err error) {
	for inode, log := range d.undoLogs {
		for _, record := range slices.Backward(log.records) {
			_, writeErr := log.file.WriteAt(record.bytes, record.offset)
			err = errors.Join(err, writeErr, log.file.Truncate(record.size))
		}
		err = errors.Join(err, log.file.Close())
		delete(d.undoLogs, inode)
	}
	return errors.Join(err, d.revertDirChanges())
}

// do applies a change, subject to the disk's state. All operations that modify a file or directory are serialized through it.
func (d *disk) do(ctx context.Context, op Operation, change func() syscall.Errno) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Changes++
	for d.state == Hangs && (d.released == "" || op.Path != d.released) {
		d.changed.Wait()
	}
	if d.state == Fails {
		d.affectedOps.Add(1)
		return syscall.EIO
	}
	if d.recorder.wouldPassKillPoint(op) {
		d.killCaller(ctx)
		return syscall.EIO
	}
	errno := change()
	if errno == 0 {
		d.record(ctx, op)
	}
	return errno
}
