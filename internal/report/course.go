package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// buckets is the number of equal parts of time in a course.
const buckets = 160

// shownLost is the maximum number of lost writes on a page; lost.jsonl lists all.
const shownLost = 12

// course counts the calls of a ledger over time. Its size does not depend on the number of writes.
type course struct {
	span span
	// By the time of their return.
	acknowledged, refused, unknown [buckets]int
	pending                        [buckets]int // by how much the number of open calls without an answer changes
	longest                        span         // the longest time without an acknowledged write during the load
	restorePoint                   int64
	lost                           []ledger.Entry // the first shownLost above the restore point, by revision
	failure                        error          // with which the ledger ended early
}

// span is a period of time. It is empty if To is not after From.
type span struct{ From, To time.Time }

func (s span) length() time.Duration { return s.To.Sub(s.From) }
func (s span) empty() bool           { return !s.To.After(s.From) }

// at returns the position of a time in the span, from 0 to 1. Times outside are moved to the nearest end.
func (s span) at(t time.Time) float64 {
	if s.empty() {
		return 0
	}
	return min(max(float64(t.Sub(s.From))/float64(s.length()), 0), 1)
}

// bucket returns the index of the part that contains the time.
func (s span) bucket(t time.Time) int { return min(int(s.at(t)*buckets), buckets-1) }

// readCourse counts the calls of a ledger. If the ledger cannot be read to its end, it counts the part before the error.
func readCourse(r Report, along, load span, entries ledger.Stream[ledger.Entry]) *course {
	if entries == nil || along.empty() {
		return nil
	}
	c := &course{span: along, restorePoint: r.Verdict.RestorePoint}
	last := load.From
	for e, err := range entries {
		if err != nil {
			c.failure = err
			break
		}
		c.add(e)
		if e.Outcome == ledger.Acknowledged {
			c.silence(last, e.Return)
			last = later(last, e.Return)
		}
	}
	c.silence(last, load.To)
	c.sortLost()
	return c
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func (c *course) add(e ledger.Entry) {
	at := c.span.bucket(e.Return)
	switch e.Outcome {
	case ledger.Acknowledged:
		c.acknowledged[at]++
	case ledger.Refused:
		c.refused[at]++
	default:
		c.unknown[at]++
		c.pending[c.span.bucket(e.Call)]++
		c.pending[at]--
	}
	if e.Outcome != ledger.Acknowledged || !e.Owns || e.Revision <= c.restorePoint || c.restorePoint <= 0 {
		return
	}
	if c.lost = append(c.lost, e); len(c.lost) >= 2*shownLost {
		c.sortLost()
	}
}

// sortLost keeps the shownLost lowest revisions.
func (c *course) sortLost() {
	slices.SortFunc(c.lost, func(a, b ledger.Entry) int { return cmp.Compare(a.Revision, b.Revision) })
	c.lost = c.lost[:min(len(c.lost), shownLost)]
}

// silence updates the longest time without an acknowledged write.
func (c *course) silence(from, to time.Time) {
	if s := (span{from, to}); !s.empty() && s.length() > c.longest.length() {
		c.longest = s
	}
}

// The states of the client availability strip.
const (
	clientsServed   = "served"   // every call that returned was acknowledged
	clientsPartly   = "partly"   // some were, others were refused or got no answer
	clientsRefused  = "refused"  // none was acknowledged, and some were refused
	clientsUnserved = "unserved" // none was acknowledged, calls got no answer
	clientsSilent   = "silent"   // no call was under way
)

// states returns the state of every bucket.
func (c *course) states() [buckets]string {
	var states [buckets]string
	pending := 0
	for i := range buckets {
		pending += c.pending[i]
		switch waiting := pending > 0 || c.unknown[i] > 0; {
		case c.acknowledged[i] > 0 && !waiting && c.refused[i] == 0:
			states[i] = clientsServed
		case c.acknowledged[i] > 0:
			states[i] = clientsPartly
		case c.refused[i] > 0:
			states[i] = clientsRefused
		case waiting:
			states[i] = clientsUnserved
		default:
			states[i] = clientsSilent
		}
	}
	return states
}

// rate returns the acknowledged writes as an SVG path, with bars that are one unit wide and up to 100 high, and their highest rate per
// second.
func (c *course) rate() (path string, perSecond float64) {
	highest := slices.Max(c.acknowledged[:])
	var bars strings.Builder
	for i, n := range c.acknowledged {
		fmt.Fprintf(&bars, "V%dH%d", 100-100*n/max(highest, 1), i+1)
	}
	return "M0 100" + bars.String() + "V100Z", float64(highest) / (c.span.length().Seconds() / buckets)
}
