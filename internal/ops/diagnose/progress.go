package diagnose

import (
	"context"
	"os"
	"syscall"
	"time"

	"github.com/shirou/gopsutil/v4/process"
)

// This file tells a long verification from a stalled one. Most of the time passes inside bbolt and etcd's store, which report no progress.
// The kernel does: a verification reads pages or computes, and one that waits for a stalled disk does neither.

const (
	// progressInterval is the time between two readings.
	progressInterval = time.Second
	// idleTime is more CPU time than the Go runtime of a blocked process uses in one interval.
	idleTime = progressInterval / 20
)

// usage is what processes have consumed so far.
type usage struct {
	cpu time.Duration
	// reads counts page faults and blocks.
	reads int64
}

// hasAdvanced reports whether work has been done since an earlier reading. A worker that exits takes its share along.
func (u usage) hasAdvanced(earlier usage) bool {
	return u.reads != earlier.reads || (u.cpu-earlier.cpu).Abs() > idleTime
}

// ownUsage returns the usage of this process.
func ownUsage() usage {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r) // the arguments are valid
	return usage{cpu: time.Duration(r.Utime.Nano() + r.Stime.Nano()), reads: r.Majflt + r.Inblock}
}

// workerUsage returns the usage of the child processes that are visible.
func workerUsage(ctx context.Context) (u usage) {
	children, _ := (&process.Process{Pid: int32(os.Getpid())}).ChildrenWithContext(ctx)
	for _, child := range children {
		if times, err := child.TimesWithContext(ctx); err == nil {
			u.cpu += time.Duration((times.User + times.System) * float64(time.Second))
		}
		if faults, err := child.PageFaultsWithContext(ctx); err == nil {
			u.reads += int64(faults.MinorFaults + faults.MajorFaults)
		}
	}
	return u
}

// watchUsage returns a function that reports whether this process or a worker has done any work since the previous call.
func watchUsage(ctx context.Context) (hasAdvanced func() bool) {
	workers, own := workerUsage(ctx), ownUsage()
	return func() bool {
		advanced := ownUsage().hasAdvanced(own)
		earlier := workers
		workers, own = workerUsage(ctx), ownUsage() // in this order, so that the search for workers does not count
		return advanced || workers.hasAdvanced(earlier)
	}
}

// awaitProgress waits until done is closed, ctx is done, or nothing has advanced for lookTimeout. It returns how long the work has
// advanced. It calls isLong once if the work is still advancing after lookTimeout.
func awaitProgress(ctx context.Context, done <-chan struct{}, hasAdvanced func() bool, isLong func()) (worked time.Duration) {
	start := time.Now()
	for time.Since(start) < worked+lookTimeout {
		select {
		case <-done:
			return time.Since(start)
		case <-ctx.Done():
			return worked
		case <-time.After(progressInterval):
		}
		if hasAdvanced() {
			wasShort := worked < lookTimeout
			if worked = time.Since(start); wasShort && worked >= lookTimeout {
				isLong()
			}
		}
	}
	return worked
}
