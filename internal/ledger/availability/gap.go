package availability

import (
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Gap is a time in which the workload tried to write and no member acknowledged a put.
type Gap struct {
	ledger.Period
	// Duration is the length of the period without its excluded parts.
	Duration time.Duration `json:"durationNanoseconds"`
	// AtLeast is set if the workload was paused or stopped before it saw writes succeed again, so that a gap may have lasted longer.
	AtLeast bool `json:"atLeast,omitempty"`
	// AtMost is the upper bound that goes with AtLeast, or 0 if there is none. It includes the pauses.
	AtMost time.Duration `json:"atMostNanoseconds,omitempty"`
}

const (
	// WriteSpacing is an upper bound on the usual time between two acknowledged puts of a healthy cluster.
	WriteSpacing = 100 * time.Millisecond
	// heldBackAfter is the delay from which a fault may have held back an acknowledgment.
	heldBackAfter = 500 * time.Millisecond
	// stalledAfter is the time without an acknowledged put after which writes are failing, even if no fault explains that.
	stalledAfter = time.Second
)

// workloadLog has the times at which the cluster served one workload. A gap lies between two consecutive bounds, and has the index of the
// second.
type workloadLog struct {
	ledger.Measurement                 // Excluded is sorted by its start
	bounds             []int64         // the start, each acknowledged put and the end, in Unix nanoseconds and in order
	servedAfter        []int64         // for each disruption, the first acknowledgment of a put that was sent after it, or else the end
	delayed            []ledger.Period // the puts that were acknowledged long after a fault had overtaken them; finish adds them to bounds
	unfinished         []int           // the gaps whose end the workload did not see
}

func newWorkloadLog(m ledger.Measurement) workloadLog {
	m.Excluded = slices.SortedFunc(slices.Values(m.Excluded), func(a, b ledger.Period) int { return a.From.Compare(b.From) })
	return workloadLog{
		Measurement: m,
		bounds:      []int64{m.From.UnixNano(), m.To.UnixNano()},
		servedAfter: slices.Repeat([]int64{m.To.UnixNano()}, len(m.Disruptions)),
	}
}

// addServed adds an acknowledged put.
func (w *workloadLog) addServed(e ledger.Entry) {
	returned := e.Return.UnixNano()
	isOvertaken := false
	for i, disruption := range w.Disruptions {
		if e.Call.After(disruption.To) {
			w.servedAfter[i] = min(w.servedAfter[i], returned)
		} else if e.Return.After(disruption.From) {
			isOvertaken = true
		}
	}
	if isOvertaken && e.Return.Sub(e.Call) > heldBackAfter {
		w.delayed = append(w.delayed, ledger.Period{From: e.Call, To: e.Return})
	} else {
		w.bounds = append(w.bounds, returned)
	}
}

// addDelayed adds the delayed puts to the sorted bounds, unless one was sent before the gap that it would end. etcd may have committed such
// a put before the fault, and a member that is resumed or reconnected then acknowledges it although the cluster accepts no writes yet.
func (w *workloadLog) addDelayed() {
	slices.SortFunc(w.delayed, func(a, b ledger.Period) int { return a.To.Compare(b.To) })
	for _, put := range w.delayed {
		i, _ := slices.BinarySearch(w.bounds, put.To.UnixNano())
		gapStart := time.Unix(0, w.bounds[max(i-1, 0)])
		if isHeldBack := put.From.Sub(gapStart) < WriteSpacing && put.To.Sub(gapStart) > heldBackAfter; !isHeldBack {
			w.bounds = slices.Insert(w.bounds, i, put.To.UnixNano())
		}
	}
}

// finish follows the last call of addServed.
func (w *workloadLog) finish() {
	slices.Sort(w.bounds)
	w.addDelayed()
	blindFrom := []time.Time{w.To} // the times from which the workload could not see whether the cluster accepted writes
	for _, excluded := range w.Excluded {
		blindFrom = append(blindFrom, excluded.From)
	}
	for _, disruption := range w.Disruptions {
		if !w.counts(disruption.To) {
			blindFrom = append(blindFrom, disruption.To)
		}
	}
	for _, at := range blindFrom {
		gap, _ := slices.BinarySearch(w.bounds, at.UnixNano())
		if isMeasured := gap > 0 && gap < len(w.bounds); !isMeasured {
			continue
		}
		if w.isDisruptedAt(at) || w.counted(w.bounds[gap-1], at.UnixNano()) >= stalledAfter {
			w.unfinished = append(w.unfinished, gap)
		}
	}
}

// isDisruptedAt reports whether there is a fault since which no put has succeeded by the given time.
func (w *workloadLog) isDisruptedAt(at time.Time) bool {
	for i, disruption := range w.Disruptions {
		if !disruption.To.After(at) && w.servedAfter[i] >= at.UnixNano() {
			return true
		}
	}
	return false
}

// counts reports whether a time is measured.
func (w *workloadLog) counts(at time.Time) bool {
	return w.Contains(at) && !slices.ContainsFunc(w.Excluded, func(p ledger.Period) bool { return p.Contains(at) })
}

// counted returns the time between two Unix times that is not excluded.
func (w *workloadLog) counted(from, to int64) (length time.Duration) {
	for _, p := range w.Excluded {
		length += time.Duration(max(min(p.From.UnixNano(), to)-from, 0))
		from = max(from, p.To.UnixNano())
	}
	return length + time.Duration(max(to-from, 0))
}

// longestGap returns the longest gap that overlaps a period, at its full length.
func (l Log) longestGap(p ledger.Period) (longest Gap) {
	start, end := p.From.UnixNano(), p.To.UnixNano()
	// A gap begins at the last acknowledged put, which can be just before the step that causes it. The previous step is not to blame.
	margin := min(WriteSpacing, p.Length()/10)
	var possible time.Duration // the greatest length that an unfinished gap can have
	isOpenEnded := false
	for _, w := range l.workloads {
		first, _ := slices.BinarySearch(w.bounds, start)
		for i := max(first, 1); i < len(w.bounds) && w.bounds[i-1] < end; i++ {
			from, to := w.bounds[i-1], w.bounds[i]
			overlap := w.counted(max(from, start), min(to, end))
			if belongsToNextStep := from > start && to > end && overlap < margin; belongsToNextStep {
				continue
			}
			if slices.Contains(w.unfinished, i) {
				possible = max(possible, time.Duration(to-from))
				isOpenEnded = isOpenEnded || i == len(w.bounds)-1
			}
			if length := w.counted(from, to); overlap > 0 && length > longest.Duration {
				longest.Period = ledger.Period{From: time.Unix(0, from).UTC(), To: time.Unix(0, to).UTC()}
				longest.Duration = length
			}
		}
	}
	longest.AtLeast = isOpenEnded || possible > longest.Duration
	if longest.AtLeast && !isOpenEnded {
		longest.AtMost = possible
	}
	return longest
}
