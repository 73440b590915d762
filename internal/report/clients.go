package report

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Clients describes what the workload's clients experienced during the faults.
type Clients struct {
	ClientFigures
	// Ordinary is what one client with the library's defaults saw. It is nil if that client did not run.
	Ordinary *ledger.Sample `json:"ordinaryClient,omitempty"`
	// Unmeasured says why there are no figures, if the ledger could not be read.
	Unmeasured string `json:"unmeasured,omitempty"`
	// Measurements has one element for each workload. The figures follow from them and the ledger.
	Measurements []ledger.Measurement `json:"measurements"`
}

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

// WithClients returns a copy of the report with the figures of the run and of each step. entries has the ledgers of all measured workloads.
// Without measurements, the report is unchanged.
func WithClients(r Report, measurements []ledger.Measurement, entries ledger.Stream[ledger.Entry]) Report {
	if len(measurements) == 0 {
		return r
	}
	r.Clients = &Clients{Ordinary: ordinarySample(measurements), Measurements: measurements}
	log, err := readClientLog(measurements, entries)
	if err != nil {
		r.Clients.Unmeasured = err.Error()
	} else {
		r.Clients.ClientFigures = log.figures(ledger.Period{From: measurements[0].From, To: measurements[len(measurements)-1].To})
	}
	if r.Scenario == nil {
		return r
	}
	if r.Scenario.replacesCluster() { // the workload stops for that
		r.Clients.LongestGap.AtLeast = true
		r.Clients.LongestGap.AtMost = 0
	}
	scenario := *r.Scenario
	scenario.Steps = slices.Clone(scenario.Steps)
	for i := range scenario.Steps {
		step := &scenario.Steps[i]
		step.Clients = nil
		start := step.StartedAt.UTC() // without the monotonic clock, which a stored report lacks
		if figures := log.figures(ledger.Period{From: start, To: start.Add(step.Duration)}); !figures.isEmpty() {
			step.Clients = &figures
		}
	}
	r.Scenario = &scenario
	return r
}

func (f ClientFigures) writes() int64 { return f.Acknowledged + f.Rejected + f.Unanswered }

func (f ClientFigures) isEmpty() bool {
	return f.writes() == 0 && f.LongestGap.Duration == 0 && len(f.Elected) == 0
}

// clientLog is what the figures need from the ledger and the measurements.
type clientLog struct {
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

// readClientLog reads the ledger. After an error, the log is empty.
func readClientLog(measurements []ledger.Measurement, entries ledger.Stream[ledger.Entry]) (clientLog, error) {
	var log clientLog
	for _, m := range measurements {
		log.workloads = append(log.workloads, newWorkloadLog(m))
	}
	for e, err := range entries {
		if err != nil {
			return clientLog{}, err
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

// figures summarizes the writes that were sent in a period, the gaps that overlap it, and the elections that ended in it.
func (l clientLog) figures(p ledger.Period) (f ClientFigures) {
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
