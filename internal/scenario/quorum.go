package scenario

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Certainty says whether a cluster has quorum.
type Certainty int

// The certainties.
const (
	Uncertain Certainty = iota // it depends on timing, or on which member is the leader
	Kept
	Lost
)

// Quorum returns what the faults in effect imply for the cluster's quorum.
func (s *State) Quorum() Certainty {
	if !slices.ContainsFunc(s.members, s.reachesMajority) {
		return Lost
	}
	// Without one end of each cut, the connected members can all reach each other.
	reliable := s.names(func(m member) bool {
		endsCut := slices.ContainsFunc(s.cuts, func(pair []string) bool { return pair[1] == m.name })
		return s.reachesMajority(m) && !endsCut && !m.outdated
	})
	if len(s.Degraded()) > 0 || len(reliable) < harness.QuorumOf(len(s.members)) {
		return Uncertain
	}
	return Kept
}

// reachesMajority reports whether the member could be the leader.
func (s *State) reachesMajority(m member) bool {
	if !m.isActive() {
		return false
	}
	reached := 0
	for i := range s.members { // a bug hunt runs this loop millions of times, so it must not allocate
		if other := &s.members[i]; other.isActive() && !s.separated(m.name, other.name) {
			reached++
		}
	}
	return reached >= harness.QuorumOf(len(s.members))
}
