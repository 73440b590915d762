package observe

import (
	"errors"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/compare"
)

// Interruption is a period in which clients could not write.
type Interruption struct {
	Start time.Time // the last acknowledged request before it
	End   Write     // the first acknowledged write after it; zero while it lasts
}

// Duration returns the length of an interruption that has ended.
func (i Interruption) Duration() time.Duration { return i.End.Acknowledged.Sub(i.Start) }

// Transition is a change of state that is worth telling the user.
type Transition int

// The transitions.
const (
	WentDown  Transition = iota // clients can no longer write
	Stalled                     // a stall has ended
	Recovered                   // an outage has ended
)

// State is a snapshot of an observation.
type State struct {
	// Serving reports whether the current cluster accepts writes and responds at one of Options.After. If not, Err may explain why.
	Serving bool
	Err     error
	// Down is the interruption that is in progress, or nil if there is none or it is still too brief to be reported.
	Down *Interruption
	// Outages are the interruptions during which the cluster was replaced or a majority restarted. After the first outage, every long
	// interruption also counts as an outage. Stalls are the remaining long interruptions.
	Outages []Interruption
	Stalls  []Interruption
	// Replaced reports whether the current cluster may lack some of the original cluster's history, because it was restored, recreated, or
	// forced from a member that lagged.
	Replaced bool
	// Rebuild is nil unless the current cluster has dropped all members but one during an interruption.
	Rebuild *Rebuild
	// Trail is the course of the original cluster's Raft log.
	Trail compare.LogTrail
	// MajorityWasDown reports whether a majority of the members has been down at the same time.
	MajorityWasDown bool
	// ListChanged reports whether a member has been added or removed.
	ListChanged bool
	// Reference is the latest sighting of the current cluster that has a member list, or the zero value.
	Reference Sighting
	// Marker is a key that only the current cluster has.
	Marker string
	// First is the write of the canary key to the current cluster. The original cluster receives it in the first Confirm after Stop.
	First Write
}

// Epoch returns a number that increases whenever an outage or a stall ends. Evidence from different epochs must not be combined.
func (s State) Epoch() int { return len(s.Outages) + len(s.Stalls) }

// state returns a snapshot without State.Marker.
func (m *machine) state() State {
	state := State{
		Outages:     slices.Clone(m.outages),
		Stalls:      slices.Clone(m.stalls),
		Replaced:    m.current != m.original,
		ListChanged: m.listChanged,
		Reference:   m.reference,
		First:       m.current.first,

		Rebuild:         m.current.rebuild,
		Trail:           m.original.trail,
		MajorityWasDown: m.majorityWasDown,
	}
	for _, url := range m.after {
		state.Serving = state.Serving || (m.phase == serving && m.probes[url].isCurrent)
		state.Err = errors.Join(state.Err, m.probes[url].err)
	}
	if m.phase == down {
		state.Down = &Interruption{Start: m.lastAlive}
	}
	return state
}

// Continues reports whether the cluster has been up since the earlier state, and has the same voting members.
func (s State) Continues(earlier State) bool {
	return s.Down == nil && s.Epoch() == earlier.Epoch() && slices.Equal(VoterIDs(s.Reference.List), VoterIDs(earlier.Reference.List))
}

// VoterIDs returns the sorted IDs of the voting members in a member list.
func VoterIDs(list []*pb.Member) []identity.MemberID {
	return memberIDs(slices.DeleteFunc(slices.Clone(list), (*pb.Member).GetIsLearner))
}

// memberIDs returns the sorted IDs of all members in a member list.
func memberIDs(list []*pb.Member) []identity.MemberID {
	var ids []identity.MemberID
	for _, member := range list {
		ids = append(ids, identity.MemberID(member.ID))
	}
	slices.Sort(ids)
	return ids
}
