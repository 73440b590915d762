// Package availability measures what a workload's clients experienced: the longest gap in writes, the latency and the elections. It reads
// only the ledger and the measurements, so a stored run gives the same figures.
package availability

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// ClientFigures summarizes the writes and elections of a run or a step.
type ClientFigures struct {
	LongestGap Gap `json:"longestGap"`
	// The number of writes with each result. They exclude standby writes, and writes that the workload itself canceled or got wrong.
	Acknowledged int64 `json:"acknowledged"`
	Rejected     int64 `json:"rejected"`
	Unanswered   int64 `json:"unanswered"`
	// The latency of the acknowledged writes; 0 if there were none.
	MedianLatency time.Duration `json:"medianLatencyNanoseconds"`
	P99Latency    time.Duration `json:"p99LatencyNanoseconds"`
	// Elected has the winner of each election, in order. A leadership transfer is an election too.
	Elected []string `json:"elected,omitempty"`
}

// IsEmpty reports whether nothing was measured.
func (f ClientFigures) IsEmpty() bool {
	return f.Acknowledged+f.Rejected+f.Unanswered == 0 && f.LongestGap.Duration == 0 && len(f.Elected) == 0
}

// Log is what the figures need from the ledger and the measurements.
type Log struct {
	writes    []timedWrite // sorted by the time at which they were sent
	workloads []workloadLog
}

// timedWrite is a write that counts toward the latency and the shares.
type timedWrite struct {
	sentAt  int64 // in Unix nanoseconds
	latency time.Duration
	result  writeResult
}

// writeResult is the result of a write as an application would see it.
type writeResult uint8

const (
	writeAcknowledged writeResult = iota
	writeRejected
	writeUnanswered
	writeIgnored // it failed because of the workload, not the cluster
)

// IsRejected reports whether the cluster turned a write away.
func IsRejected(e ledger.Entry) bool { return resultOfWrite(e) == writeRejected }

// resultOfWrite classifies a write. The ledger calls the outcome unknown after an alarm's error, because etcd may have applied the write,
// but the client has been turned away.
func resultOfWrite(e ledger.Entry) writeResult {
	isAlarm := strings.Contains(e.Reason, "database space exceeded") || strings.Contains(e.Reason, "corrupt cluster")
	lacksLease := strings.Contains(e.Reason, "requested lease not found") // a worker uses its lease even if the grant got no response
	switch {
	case e.Outcome == ledger.Acknowledged:
		return writeAcknowledged
	case lacksLease || strings.Contains(e.Reason, "context canceled"):
		return writeIgnored
	case e.Outcome == ledger.Refused || isAlarm:
		return writeRejected
	}
	return writeUnanswered
}

// Read reads the ledger. After an error, the log is empty.
func Read(measurements []ledger.Measurement, entries ledger.Stream[ledger.Entry]) (Log, error) {
	var log Log
	for _, m := range measurements {
		log.workloads = append(log.workloads, newWorkloadLog(m))
	}
	for e, err := range entries {
		if err != nil {
			return Log{}, err
		}
		i := slices.IndexFunc(measurements, func(m ledger.Measurement) bool { return m.Contains(e.Return) })
		if i < 0 {
			continue
		}
		w := &log.workloads[i]
		result := resultOfWrite(e)
		if e.ShowsAvailability() {
			w.addServed(e)
		}
		if result != writeIgnored && !e.IsStandby() && w.counts(e.Call) {
			log.writes = append(log.writes, timedWrite{sentAt: e.Call.UnixNano(), latency: e.Return.Sub(e.Call), result: result})
		}
	}
	slices.SortFunc(log.writes, func(a, b timedWrite) int { return cmp.Compare(a.sentAt, b.sentAt) })
	for i := range log.workloads {
		log.workloads[i].finish()
	}
	return log, nil
}

// Figures summarizes the writes that were sent in a period, the gaps that overlap it, and the elections that ended in it.
func (l Log) Figures(p ledger.Period) (f ClientFigures) {
	first, _ := slices.BinarySearchFunc(l.writes, p.From.UnixNano(), func(w timedWrite, at int64) int { return cmp.Compare(w.sentAt, at) })
	var latencies []time.Duration
	for _, w := range l.writes[first:] {
		if w.sentAt >= p.To.UnixNano() {
			break
		}
		switch w.result {
		case writeAcknowledged:
			latencies = append(latencies, w.latency)
		case writeRejected:
			f.Rejected++
		default:
			f.Unanswered++
		}
	}
	if n := len(latencies); n > 0 {
		slices.Sort(latencies)
		f.Acknowledged = int64(n)
		f.MedianLatency = latencies[(n-1)/2]
		f.P99Latency = latencies[(99*n-1)/100]
	}
	f.LongestGap = l.longestGap(p)
	for _, w := range l.workloads {
		for i, leader := range w.Leaders {
			if i > 0 && p.Contains(leader.From) {
				f.Elected = append(f.Elected, leader.Member)
			}
		}
	}
	return f
}
