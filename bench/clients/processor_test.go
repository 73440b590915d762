package clients_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// processorTime returns what this process and its descendants, the members, have used, in units of /proc.
func processorTime() (used float64) {
	parents, times := map[int]int{}, map[int]float64{}
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is right
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			continue // it has ended
		}
		var pid, parent int
		var user, system float64
		var skip string
		_, fields, _ := strings.Cut(string(text), ") ") // a name can have spaces
		if _, err := fmt.Sscan(filepath.Base(filepath.Dir(path)), &pid); err != nil {
			continue
		}
		_, err = fmt.Sscan(fields, &skip, &parent, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &user, &system)
		if err == nil {
			parents[pid], times[pid] = parent, user+system
		}
	}
	for pid, time := range times {
		for at := pid; at > 1; at = parents[at] {
			if at == os.Getpid() {
				used += time
				break
			}
		}
	}
	return used
}
