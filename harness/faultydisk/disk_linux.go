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

type server struct {
	folder string // that is shown
	mu     sync.Mutex
	disks  map[string]*disk
}

func (s *server) disk(name string) *disk {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.disks[name] == nil {
		d := &disk{folder: filepath.Join(s.folder, name), files: map[uint64]*unsynced{}, reserved: map[*fs.Inode]int64{}}
		d.changed = sync.NewCond(&d.mu)
		s.disks[name] = d
	}
	return s.disks[name]
}

// release lets everybody go who waits for a disk.
func (s *server) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.disks {
		_ = d.set(Fails) // which cannot fail
	}
}

// disk is a folder whose changes can be held up and taken back.
type disk struct {
	folder  string
	mu      sync.Mutex
	changed *sync.Cond
	state   State
	files   map[uint64]*unsynced // by inode
	names   []renaming           // since the last sync, see names_linux.go
	watch   watch

	hindered atomic.Int64        // operations that were delayed or refused since the state was set
	room     int64               // bytes that a Full disk still takes
	reserved map[*fs.Inode]int64 // the bytes of a file that have a place on the disk, written or not
	opened   sync.Map            // has every open *file as a key
}

// unsynced is what was written to a file since it was last synced.
type unsynced struct {
	file *os.File
	old  []content
}

// content is what a write replaced, and the size of the file before.
type content struct {
	offset, size int64
	bytes        []byte
}

// set sets the state and counts anew.
func (d *disk) set(state State) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hindered.Store(0)
	d.room = rand.Int64N(maxRoom/blockBytes) * blockBytes
	var err error
	if d.state = state; state == LostPower {
		err, d.state = d.revert(), Works
	}
	d.changed.Broadcast()
	return err
}

// revert takes back what was not synced, the last change first: contents before names, because a file that was removed comes back with its
// content.
func (d *disk) revert() (err error) {
	for inode, u := range d.files {
		for _, c := range slices.Backward(u.old) {
			_, failure := u.file.WriteAt(c.bytes, c.offset)
			err = errors.Join(err, failure, u.file.Truncate(c.size))
		}
		err = errors.Join(err, u.file.Close())
		delete(d.files, inode)
	}
	return errors.Join(err, d.revertNames())
}

// do makes a change of the disk. Every operation that changes a file or its name comes through here, one at a time.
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
		d.made(ctx, op)
	}
	return errno
}
