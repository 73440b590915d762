package collect

import (
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// SourceOf describes the source of a plan.
func SourceOf(plan recovery.Plan) *verify.Source {
	s := plan.Source
	source := &verify.Source{Kind: string(s.Kind), SHA256: s.SHA256, RestorePoint: s.RestorePoint, Compacted: s.Compacted}
	if plan.BumpRevision > 0 {
		source.BumpedTo = plan.Revision()
	}
	return source
}

// KeptIdentity returns the old members of a cluster that continues, and the members that were added.
func KeptIdentity(old, now *harness.Cluster) verify.Identity {
	id := verify.Identity{OldCluster: old.ID(), OldMembers: MemberIDs(old), PlannedMembers: IDsByName(now)}
	maps.DeleteFunc(id.PlannedMembers, func(_ string, member identity.MemberID) bool { return slices.Contains(id.OldMembers, member) })
	return id
}

// MemberIDs returns the IDs of all members.
func MemberIDs(cluster *harness.Cluster) []identity.MemberID {
	var ids []identity.MemberID
	for _, m := range cluster.Members() {
		ids = append(ids, m.ID())
	}
	return ids
}

// IDsByName returns the IDs of all members by their names.
func IDsByName(cluster *harness.Cluster) map[string]identity.MemberID {
	ids := map[string]identity.MemberID{}
	for _, m := range cluster.Members() {
		ids[m.Name()] = m.ID()
	}
	return ids
}

// Roster returns the expected member list of the cluster.
func Roster(cluster *harness.Cluster) []ledger.MemberSeat {
	var roster []ledger.MemberSeat
	for _, m := range cluster.Members() {
		seat := m.Seat()
		roster = append(roster, ledger.MemberSeat{ID: m.ID(), Name: seat.Name, PeerURLs: []string{seat.PeerURL}})
	}
	return roster
}
