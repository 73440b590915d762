package faultydisk

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// watch lists the operations of a disk, and ends whoever makes one of them.
type watch struct {
	on     bool
	killAt int // 0 for never
	made   []Operation
}

// made notes an operation; the lock is held.
func (d *disk) made(ctx context.Context, op Operation) {
	if !d.watch.on {
		return
	}
	d.watch.made = append(d.watch.made, op)
	if len(d.watch.made) != d.watch.killAt {
		return
	}
	d.state = Fails // nothing that still runs changes the disk any more
	caller, ok := fuse.FromContext(ctx)
	if !ok {
		return
	}
	if group, err := unix.Getpgid(int(caller.Pid)); err == nil {
		_ = unix.Kill(-group, unix.SIGKILL) // it may have ended
	}
}

// swap replaces the watch, and returns the list of the one before.
func (d *disk) swap(next watch) []Operation {
	d.mu.Lock()
	defer d.mu.Unlock()
	made := d.watch.made
	d.watch = next
	return made
}
