package clients_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// cpuTime returns the CPU time, in clock ticks, of this process and its descendants, which include the members.
func cpuTime() (total float64) {
	parents := map[int]int{}
	times := map[int]float64{}
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // fails only for a malformed pattern
	for _, path := range paths {
		stat, err := os.ReadFile(path)
		if err != nil {
			continue // the process has exited
		}
		var pid, parent int
		var user, system float64
		var skip string
		_, fields, _ := strings.Cut(string(stat), ") ") // skip the command name, which can contain spaces
		if _, err := fmt.Sscan(filepath.Base(filepath.Dir(path)), &pid); err != nil {
			continue
		}
		// fields starts at field 3 of proc_pid_stat(5). Read ppid (4), utime (14) and stime (15).
		_, err = fmt.Sscan(fields, &skip, &parent, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &user, &system)
		if err == nil {
			parents[pid] = parent
			times[pid] = user + system
		}
	}
	for pid, ticks := range times {
		for ancestor := pid; ancestor > 1; ancestor = parents[ancestor] {
			if ancestor == os.Getpid() {
				total += ticks
				break
			}
		}
	}
	return total
}
