package collect

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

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
	dir      string // in /proc
	switches string // the thread's number of voluntary context switches, which increases with its next wait
}

// blockedThreads returns the threads that are waiting for a file system, with the names of their members.
func blockedThreads(members []*harness.Member) map[blockedThread]string {
	blocked := map[blockedThread]string{}
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, process := range processes {
		args := strings.Split(readProc(process, "cmdline"), "\x00")
		i := slices.IndexFunc(members, func(m *harness.Member) bool {
			return slices.Contains(args, "--initial-advertise-peer-urls="+m.Seat().PeerURL)
		})
		if i < 0 {
			continue
		}
		threads, _ := filepath.Glob(filepath.Join(process, "task", "*"))
		for _, thread := range threads {
			status := readProc(thread, "status")
			// A thread waits for a block device uninterruptibly, and for a FUSE server in request_wait_answer (fs/fuse/dev.c).
			if strings.HasPrefix(statusField(status, "State"), "D") || strings.HasPrefix(readProc(thread, "wchan"), "request_wait_answer") {
				blocked[blockedThread{dir: thread, switches: statusField(status, "voluntary_ctxt_switches")}] = members[i].Name()
			}
		}
	}
	return blocked
}

// readProc returns the content of a file in /proc, or "" if the process has exited or is hidden.
func readProc(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return string(text)
}

// statusField returns one value from a status file in /proc.
func statusField(status, name string) string {
	_, rest, _ := strings.Cut(status, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}
