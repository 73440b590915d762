package faultydisk

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// recorder collects a disk's operations and optionally stops the process that performs them. See Mount.Watch and its variants.
type recorder struct {
	Recording
	active    bool
	killAt    int    // number of the operation after which to kill, counting from 1; 0 for never
	killPoint *Point // the moment at which to kill; nil for never
	progress  progress
	hangAfter cursor // the steps after which the disk hangs
}

// wouldPassKillPoint reports whether op is the directory change that follows the kill point's anchor.
func (r *recorder) wouldPassKillPoint(op Operation) bool {
	return r.killPoint != nil && op.ChangesDirectory() && r.progress.now.sameAnchor(*r.killPoint)
}

// record appends an operation to the recording, if one is active, and kills the caller if it is time to. The caller must hold d.mu.
func (d *disk) record(ctx context.Context, op Operation) {
	r := &d.recorder
	if !r.active {
		return
	}
	r.Operations = append(r.Operations, op)
	r.progress.advance(op)
	if len(r.Operations) == r.killAt || r.killPoint != nil && r.progress.now.reaches(*r.killPoint) {
		d.killCaller(ctx)
	}
	if r.hangAfter.advance(op) {
		d.state = Hangs
	}
}

// killCaller fails the disk and kills the process group that sent the current request. The caller must hold d.mu.
func (d *disk) killCaller(ctx context.Context) {
	d.recorder.Killed = true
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
func (d *disk) startRecording(r recorder) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recorder = r
	d.recorder.active = true
}

// readRecording returns the recording so far. Later operations are only appended to it.
func (d *disk) readRecording() Recording {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.recorder.Recording
}

// stopRecording stops the recording and returns it.
func (d *disk) stopRecording() Recording {
	d.mu.Lock()
	defer d.mu.Unlock()
	recording := d.recorder.Recording
	d.recorder = recorder{}
	return recording
}
