package faultydisk

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// recording collects a disk's operations and optionally kills the process that performs a given one; see Mount.Watch.
type recording struct {
	active bool
	killAt int // number of the operation after which to kill, counting from 1; 0 for never
	ops    []Operation
}

// record appends an operation to the recording, if one is active. If this is operation number killAt, it also fails the disk and kills the
// process group that performed the operation. The caller must hold d.mu.
func (d *disk) record(ctx context.Context, op Operation) {
	if !d.recording.active {
		return
	}
	d.recording.ops = append(d.recording.ops, op)
	if len(d.recording.ops) != d.recording.killAt {
		return
	}
	d.state = Fails // block further changes by surviving processes
	caller, ok := fuse.FromContext(ctx)
	if !ok || caller.Pid == 0 { // the kernel, or a different PID namespace; Getpgid(0) would return this process's own group
		return
	}
	if group, err := unix.Getpgid(int(caller.Pid)); err == nil {
		_ = unix.Kill(-group, unix.SIGKILL) // may already have exited
	}
}

// startRecording starts a new recording and discards any previous one.
func (d *disk) startRecording(killAt int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recording = recording{active: true, killAt: killAt}
}

// stopRecording stops the recording and returns its operations.
func (d *disk) stopRecording() []Operation {
	d.mu.Lock()
	defer d.mu.Unlock()
	ops := d.recording.ops
	d.recording = recording{}
	return ops
}
