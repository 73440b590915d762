// Package capacity measures the CPU time and memory that this process may use, on its machine and in its container.
package capacity

import (
	"context"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// WithinContainerLimit caps an amount of memory at the limit of the container that runs this process. The page cache counts toward it.
func WithinContainerLimit(bytes uint64) uint64 {
	for _, path := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		text, _ := bounded.ReadFile(path, bounded.Text) // without the file, there is no limit
		if limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
			bytes = min(bytes, limit)
		}
	}
	return bytes
}

// IdleCPUs watches the machine for the interval, and returns how many more CPUs this process and its children could have used. It returns
// 0 if that is unknown.
func IdleCPUs(ctx context.Context, interval time.Duration) float64 {
	start := time.Now()
	usedBefore := containerCPUTime()
	busy, err := cpu.PercentWithContext(ctx, interval, true)
	if err != nil {
		return 0
	}
	var idle float64
	for _, percent := range busy {
		idle += 1 - percent/100
	}
	used := (containerCPUTime() - usedBefore).Seconds() / time.Since(start).Seconds()
	return max(0, min(idle, float64(runtime.GOMAXPROCS(0))-used)) // GOMAXPROCS follows the CPU affinity and the container's limit
}

// containerCPUTime returns the CPU time that this container, or else this machine, has used. It returns 0 without cgroups.
func containerCPUTime() time.Duration {
	var used time.Duration
	text, _ := bounded.ReadFile("/sys/fs/cgroup/cpu.stat", bounded.Text) // exists only with cgroup v2
	if _, err := fmt.Sscanf(string(text), "usage_usec %d", &used); err == nil {
		return used * time.Microsecond
	}
	text, _ = bounded.ReadFile("/sys/fs/cgroup/cpuacct/cpuacct.usage", bounded.Text) // exists only with cgroup v1
	if _, err := fmt.Sscan(string(text), &used); err != nil {
		return 0
	}
	return used
}
