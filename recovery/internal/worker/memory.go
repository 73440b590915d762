package worker

import (
	"runtime/metrics"
	"time"
)

const (
	// glanceMemory is far more than reading a few pages of a database needs.
	glanceMemory = 32 << 20
	// memoryPerPage is several times what bbolt's check needs for each page.
	memoryPerPage = 512

	memoryInterval = 20 * time.Millisecond
)

// limitMemory crashes the process if its live heap grows by more than limit bytes before stop is called. The parent attributes that panic
// to the file.
//
// bbolt trusts the pages. Its cursor descends forever into pages that form a cycle, and its check records every page that a corrupt header
// claims. Both use all of the machine's memory, and neither can be interrupted.
func limitMemory(limit uint64) (stop func()) {
	limit += readMetric("/memory/classes/heap/objects:bytes")
	done := make(chan struct{})
	go func() {
		ticker := time.NewTicker(memoryInterval)
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			if readMetric("/gc/heap/live:bytes") > limit {
				panic("the database's pages form a cycle or have an impossible size")
			}
		}
	}()
	return func() { close(done) }
}

func readMetric(name string) uint64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}
