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
		d := &disk{dir: filepath.Join(s.dir, name), files: map[uint64]*unsynced{}, reserved: map[*fs.Inode]int64{}}
		d.changed = sync.NewCond(&d.mu)
		s.disks[name] = d
	}
	return s.disks[name]
}

// release unblocks all operations that are waiting for a disk, by making them fail.
func (s *server) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.disks {
		_ = d.set(Fails) // only LostPower can return an error
	}
}

// disk is a directory whose changes can be delayed, failed and rolled back.
type disk struct {
	dir        string
	mu         sync.Mutex
	changed    *sync.Cond
	state      State
	files      map[uint64]*unsynced // by inode
	dirChanges []dirChange          // directory changes since the last sync
	watch      watch

	hindered atomic.Int64        // operations delayed or failed since the state was set
	room     int64               // free bytes left on a Full disk
	reserved map[*fs.Inode]int64 // bytes preallocated for each file
	opened   sync.Map            // set of open *file values
}

// unsynced is the undo log for the writes to a file since its last sync.
type unsynced struct {
	file *os.File
	undo []undoRecord
}

// undoRecord holds the bytes that a write replaced and the previous size of the file.
type undoRecord struct {
	offset int64
	size   int64
	bytes  []byte
}

// set changes the state and resets the count of affected operations.
func (d *disk) set(state State) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hindered.Store(0)
	d.room = rand.Int64N(maxRoom/blockBytes) * blockBytes
	var err error
	d.state = state
	if state == LostPower {
		err = d.revert()
		d.state = Works
	}
	d.changed.Broadcast()
	return err
}

// revert rolls back all unsynced changes, newest first. File contents are reverted before directory entries, because restoring a removed
// file copies its content.
func (d *disk) revert() (err error) {
	for inode, u := range d.files {
		for _, c := range slices.Backward(u.undo) {
			_, writeErr := u.file.WriteAt(c.bytes, c.offset)
			err = errors.Join(err, writeErr, u.file.Truncate(c.size))
		}
		err = errors.Join(err, u.file.Close())
		delete(d.files, inode)
	}
	return errors.Join(err, d.revertDirChanges())
}

// do applies a change, subject to the disk's state. All operations that modify a file or directory are serialized through it.
func (d *disk) do(ctx context.Context, op Operation, change func() syscall.Errno) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	for d.state == Hangs {
		d.changed.Wait()
	}
	if d.state == Fails {
		return syscall.EIO
	}
	errno := change()
	if errno == 0 {
		d.record(ctx, op)
	}
	return errno
}
