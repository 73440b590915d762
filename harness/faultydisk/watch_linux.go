package faultydisk

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// watch records a disk's operations and optionally kills the process that performs a given one.
type watch struct {
	active bool
	killAt int // 0 for never
	ops    []Operation
}

// record appends an operation to the active watch. The caller must hold d.mu.
func (d *disk) record(ctx context.Context, op Operation) {
	if !d.watch.active {
		return
	}
	d.watch.ops = append(d.watch.ops, op)
	if len(d.watch.ops) != d.watch.killAt {
		return
	}
	d.state = Fails // block further changes by surviving processes
	caller, ok := fuse.FromContext(ctx)
	if !ok {
		return
	}
	if group, err := unix.Getpgid(int(caller.Pid)); err == nil {
		_ = unix.Kill(-group, unix.SIGKILL) // may already have exited
	}
}

// swapWatch replaces the watch and returns the operations that the previous one recorded.
func (d *disk) swapWatch(next watch) []Operation {
	d.mu.Lock()
	defer d.mu.Unlock()
	ops := d.watch.ops
	d.watch = next
	return ops
}
