package memberfiles

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// raftMembers is the membership on which Raft bases its quorum. The member list in a database is only a copy, which can be wrong.
type raftMembers struct {
	// known holds the members that Raft lists or has removed.
	known map[identity.MemberID]bool
	// voterAt and removedAt hold an index by which a member had become a voter, or had been removed.
	voterAt, removedAt map[identity.MemberID]uint64
}

// raftMembers reads the Raft snapshot and the WAL. The result is false unless they reach an index without a gap.
func (f *Files) raftMembers(index uint64) (raftMembers, bool) {
	if f.WAL == nil || len(f.WAL.Damage) > 0 {
		return raftMembers{}, false
	}
	start, data := f.startSnapshot()
	_, last := f.WAL.Span(start.Index + 1)
	var snapshot raftpb.Snapshot
	if max(start.Index, last) < max(index, f.WAL.Last().Index) || proto.Unmarshal(data, &snapshot) != nil {
		return raftMembers{}, false
	}
	r := raftMembers{known: map[identity.MemberID]bool{}, voterAt: map[identity.MemberID]uint64{}, removedAt: map[identity.MemberID]uint64{}}
	state := snapshot.GetMetadata().GetConfState()
	for _, id := range state.GetLearners() {
		r.record(identity.MemberID(id), raftpb.ConfChangeAddLearnerNode, start.Index)
	}
	for _, id := range state.GetVoters() {
		r.record(identity.MemberID(id), raftpb.ConfChangeAddNode, start.Index)
	}
	for key := range v2StoreIn(data).Children[v2ClusterDir].Children["removed_members"].Children {
		if id := identity.MemberID(0); id.UnmarshalText([]byte(key)) == nil {
			r.record(id, raftpb.ConfChangeRemoveNode, start.Index)
		}
	}
	err := f.WAL.Read(start.Index+1, last, func(e wal.Entry) error {
		if e.Type != wal.EntryConfChange {
			return nil
		}
		var change raftpb.ConfChange
		err := proto.Unmarshal(e.Data, &change)
		r.record(identity.MemberID(change.GetNodeId()), change.GetType(), e.Index)
		return err
	})
	return r, err == nil && len(r.voterAt) > 0
}

func (r raftMembers) record(id identity.MemberID, change raftpb.ConfChangeType, index uint64) {
	switch change {
	case raftpb.ConfChangeAddNode: // also a promotion
		r.voterAt[id] = index
	case raftpb.ConfChangeRemoveNode:
		r.removedAt[id] = index
	case raftpb.ConfChangeUpdateNode:
		return
	}
	r.known[id] = true
}

func membersWhere(members []ledger.MemberSeat, keep func(ledger.MemberSeat) bool) []ledger.MemberSeat {
	return slices.DeleteFunc(slices.Clone(members), func(m ledger.MemberSeat) bool { return !keep(m) })
}
