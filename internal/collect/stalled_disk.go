package collect

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// A disk counts as stalled if the same thread is waiting for it in stallSamples samples, stallInterval apart, and has not run in between.
const (
	stallSamples  = 3
	stallInterval = 500 * time.Millisecond
)

// CheckDisks returns an error that wraps ErrStalled if one of the members is blocked on its disk. From the outside, such a member looks
// like one that has deadlocked, so CheckDisks examines its threads in /proc. It finds nothing if the member does not run on this machine's
// Linux kernel.
func CheckDisks(ctx context.Context, members ...*harness.Member) error {
	blocked := blockedThreads(members)
	for range stallSamples - 1 {
		if len(blocked) == 0 {
			return nil
		}
		if err := await.Pause(ctx, stallInterval); err != nil {
			return err
		}
		current := blockedThreads(members)
		maps.DeleteFunc(blocked, func(t blockedThread, _ string) bool { return current[t] == "" })
	}
	if len(blocked) == 0 {
		return nil
	}
	return fmt.Errorf("%w because the disk of %s is stalled", ErrStalled, slices.Min(slices.Collect(maps.Values(blocked))))
}

// CheckBacklog takes backlogSamples samples of the members' threads, backlogInterval apart.
const (
	backlogSamples  = 20
	backlogInterval = 100 * time.Millisecond
)

// CheckBacklog returns an error that wraps ErrStalled if one of the members waits for its disk at least half of the time. Call it only
// while no workload is writing: such a member is then still applying earlier writes. Its applied index would not show that, because a
// restarted member does not serve clients until it has caught up. Like CheckDisks, CheckBacklog sees only members on this Linux kernel.
func CheckBacklog(ctx context.Context, members ...*harness.Member) error {
	waits := map[string]int{}
	for range backlogSamples {
		for _, name := range slices.Compact(slices.Sorted(maps.Values(blockedThreads(members)))) {
			if waits[name]++; waits[name] == backlogSamples/2 {
				return fmt.Errorf("%w because %s is still catching up on a slow disk", ErrStalled, name)
			}
		}
		if err := await.Pause(ctx, backlogInterval); err != nil {
			return err
		}
	}
	return nil
}

// blockedThread identifies one wait of one thread.
type blockedThread struct {
	id       int
	switches uint64 // the thread's number of voluntary context switches, which increases with its next wait
}

// blockedThreads returns the threads that are waiting for a file system, with the names of their members.
func blockedThreads(members []*harness.Member) map[blockedThread]string {
	blocked := map[blockedThread]string{}
	processes, _ := procfs.AllProcs() // fails without /proc
	for _, process := range processes {
		args, _ := process.CmdLine() // fails if the process has exited or is hidden
		i := slices.IndexFunc(members, func(m *harness.Member) bool {
			return slices.Contains(args, "--initial-advertise-peer-urls="+m.Seat().PeerURL)
		})
		if i < 0 {
			continue
		}
		threads, _ := procfs.AllThreads(process.PID) // as above
		for _, thread := range threads {
			if !waitsForFileSystem(thread) {
				continue
			}
			if status, err := thread.NewStatus(); err == nil {
				blocked[blockedThread{id: thread.PID, switches: status.VoluntaryCtxtSwitches}] = members[i].Name()
			}
		}
	}
	return blocked
}

// waitsForFileSystem reports whether a thread waits for a block device, which it does uninterruptibly, or for a FUSE server, which it does
// in request_wait_answer (fs/fuse/dev.c).
func waitsForFileSystem(thread procfs.Proc) bool {
	stat, _ := thread.Stat() // both fail if the thread has exited
	function, _ := thread.Wchan()
	return stat.State == "D" || strings.HasPrefix(function, "request_wait_answer")
}
