package ledger

import (
	"slices"
	"strings"
	"time"
)

// Measurement is the part of a workload from which a report derives what clients experienced.
type Measurement struct {
	Period
	// Excluded has the periods that do not count, such as those in which the writers were paused. They may overlap.
	Excluded []Period `json:"excluded,omitempty"`
	// Leaders has the leader at the start, and the winner of each later election.
	Leaders []Leadership `json:"leaders,omitempty"`
	// Disruptions has, for each fault, the period from the start of its injection until it was in effect. Only a write that is sent after
	// that period shows that the cluster works despite the fault.
	Disruptions []Period `json:"disruptions,omitempty"`
	// Ordinary is nil unless the ordinary client ran.
	Ordinary *Sample `json:"ordinaryClient,omitempty"`
}

// Sample is what a client saw that sent reads and writes at a steady pace.
type Sample struct {
	Reads  Requests `json:"reads"`
	Writes Requests `json:"writes"`
	// Pending is the number of requests that had been waiting unusually long when the client was paused or stopped. They are not counted.
	Pending  int64      `json:"pending,omitempty"`
	Failures []Failures `json:"failures,omitempty"`
}

// Requests counts the requests of one kind.
type Requests struct {
	Sent   int64 `json:"sent"`
	Failed int64 `json:"failed"`
}

// Failures is a period in which a client's requests kept failing, from when the first was sent until the last had failed.
type Failures struct {
	Period
	// AtLeast is set if the client was paused or stopped before it saw the failures end.
	AtLeast bool `json:"atLeast,omitempty"`
}

// Add adds a later sample.
func (s *Sample) Add(later Sample) {
	s.Reads.Sent += later.Reads.Sent
	s.Reads.Failed += later.Reads.Failed
	s.Writes.Sent += later.Writes.Sent
	s.Writes.Failed += later.Writes.Failed
	s.Pending += later.Pending
	s.Failures = append(s.Failures, later.Failures...)
}

// Period is an interval of wall-clock time.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Contains reports whether a time is at or after From, and before To.
func (p Period) Contains(at time.Time) bool { return !at.Before(p.From) && at.Before(p.To) }

// Length returns the duration of the period.
func (p Period) Length() time.Duration { return p.To.Sub(p.From) }

// Leadership is a Raft term and its leader. The period runs from the first to the last time at which the member reported that it leads.
type Leadership struct {
	Member string `json:"member"`
	Term   uint64 `json:"term"` // 0 if the leader was not seen to apply an entry of its own
	Period
}

// StandbyPrefix is the prefix of the keys in standby writes. These are transactions whose condition is false, so the keys never exist.
const StandbyPrefix = "/standby/"

// IsStandby reports whether the write was sent only to find out when a stalled cluster accepts writes again.
func (e Entry) IsStandby() bool {
	return len(e.Changes) > 0 && strings.HasPrefix(string(e.Changes[0].Key), StandbyPrefix)
}

// ShowsAvailability reports whether the write was acknowledged and has a put. A cluster that is out of space still acknowledges deletes.
func (e Entry) ShowsAvailability() bool {
	return e.Outcome == Acknowledged && slices.ContainsFunc(e.Changes, func(c Change) bool { return !c.Delete })
}
