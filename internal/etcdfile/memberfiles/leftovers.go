package memberfiles

import (
	"fmt"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// isLeftover defines a leftover member: a list that has applied the entries up to index includes it, although Raft has never had it or had
// removed it by then. A restore with etcdctl 3.4 leaves the previous cluster's members in the database (etcd-io/etcd#20967), and
// --force-new-cluster on etcd 3.5.21 can leave a member that it removes (k3s-io/k3s#13485).
func (r raftMembers) isLeftover(id identity.MemberID, index uint64) bool {
	removedAt, isRemoved := r.removedAt[id]
	return !r.known[id] || isRemoved && removedAt <= index
}

// LeftoversAmong returns the leftover members in the list of a running member that has applied the entries up to index. ok is false if the
// Raft state in these files is incomplete, or does not reach that index.
func (f *Files) LeftoversAmong(listed []identity.MemberID, index uint64) (_ []identity.MemberID, ok bool) {
	raft, ok := f.raftMembers(index)
	if !ok || index == 0 {
		return nil, false
	}
	return slices.DeleteFunc(slices.Clone(listed), func(id identity.MemberID) bool { return !raft.isLeftover(id, index) }), true
}

// LeftoverMembers returns the leftover members of a backup. ok is false, and the list is empty, unless the files belong to the backup's
// cluster and are at least as new as the backup.
func (f *Files) LeftoverMembers(backup recovery.Source) (_ []ledger.MemberSeat, ok bool) {
	if f.WAL == nil || backup.RaftIndex == 0 || !slices.Contains(backup.MemberIDs(), f.WAL.Member) {
		return nil, false
	}
	raft, ok := f.raftMembers(backup.RaftIndex)
	if !ok {
		return nil, false
	}
	return raft.leftoversIn(backup, f.WAL.Member), true
}

// leftoversIn returns the leftover members of a backup, according to the Raft state of the member self.
func (r raftMembers) leftoversIn(backup recovery.Source, self identity.MemberID) []ledger.MemberSeat {
	absent := membersWhere(backup.Members, func(m ledger.MemberSeat) bool { return r.isLeftover(m.ID, math.MaxUint64) })
	if len(absent) == 0 {
		return nil
	}
	stored := readStoredMembers(backup.Path)
	return membersWhere(absent, func(m ledger.MemberSeat) bool {
		// The backup's copy of Raft's membership is more exact than an index. A Raft snapshot does not record when a member was removed.
		// A member also keeps its ID in a smaller cluster if it restarts empty, or is restored with the same token.
		if stored.isInConfState(self) {
			return !stored.isInConfState(m.ID)
		}
		return r.isLeftover(m.ID, backup.RaftIndex)
	})
}

// UnlistedLeftovers returns a warning if a snapshot has leftover members that the member self did not list when it saved the snapshot, and
// otherwise "". Before 3.6, etcd takes the list that it serves from the Raft state.
func UnlistedLeftovers(snapshot recovery.Source, self identity.MemberID, listed []identity.MemberID) string {
	raft := raftMembers{known: map[identity.MemberID]bool{}}
	for _, id := range listed {
		raft.known[id] = true
	}
	if !raft.known[self] { // a learner does not serve its list
		return ""
	}
	leftovers := raft.leftoversIn(snapshot, self)
	if len(leftovers) == 0 {
		return ""
	}
	return fmt.Sprintf("the snapshot lists %s that the running cluster does not have: %s. To restore it, specify each real member with "+
		"--member. %s", english.Plural(len(leftovers), "leftover member", ""), DescribeMembers(leftovers), restartOnLatest)
}

// SuspectedLeftovers returns the members of a backup that its own copy of Raft's membership lacks. That is no proof, because a restore
// leaves the copy outdated.
func SuspectedLeftovers(backup recovery.Source) []ledger.MemberSeat {
	if len(backup.Members) < 2 {
		return nil
	}
	stored := readStoredMembers(backup.Path)
	suspects := membersWhere(backup.Members, func(m ledger.MemberSeat) bool { return !stored.isInConfState(m.ID) })
	if len(suspects) == len(backup.Members) { // the copy is missing, or belongs to an earlier cluster
		return nil
	}
	return suspects
}
