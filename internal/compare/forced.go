package compare

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// SoleSurvivor returns the only one of several members that is still listed afterwards, as after --force-new-cluster. It returns 0 if
// there is no such member. Members that have been added since do not matter.
func SoleSurvivor(before, after []identity.MemberID) identity.MemberID {
	kept := slices.DeleteFunc(slices.Clone(before), func(id identity.MemberID) bool { return !slices.Contains(after, id) })
	if len(before) < 2 || len(kept) != 1 {
		return 0
	}
	return kept[0]
}

// LogTrail is a series of positions in one Raft log, in order. No position has a higher index than the log had at its revision.
type LogTrail []LogPosition

// With returns the trail with a later position, unless the trail already implies it. It does not change the existing positions.
func (t LogTrail) With(p LogPosition) LogTrail {
	if len(t) > 0 && p.Applied <= t[len(t)-1].minApplied(p.Revision) {
		return t
	}
	return append(t, p)
}

// LeadsTo reports whether a member at position p has continued the log from the entry that created the given revision. The member may
// lack the entries after that one. The result is false if the trail starts too late to tell.
func (t LogTrail) LeadsTo(p LogPosition, revision int64) bool {
	for _, earlier := range slices.Backward(t) {
		if earlier.Revision < revision {
			return p.Continues(earlier)
		}
	}
	return false
}
