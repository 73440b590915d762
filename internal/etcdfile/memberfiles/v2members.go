package memberfiles

import (
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// SnapshotMembers is the membership in a Raft snapshot's v2 store. IDs are hexadecimal.
type SnapshotMembers struct {
	Index uint64
	// Attributes holds, by member ID, the JSON objects that together form etcd's membership.Member.
	Attributes map[string][]string
	Removed    []string
}

// SnapshotMembers returns the membership in the newest valid snapshot file that has one. The result is false if there is none.
func (f *Files) SnapshotMembers() (SnapshotMembers, bool) {
	newestFirst := func(a, b wal.Position) int {
		return slices.Compare([]uint64{b.Index, b.Term}, []uint64{a.Index, a.Term})
	}
	for _, p := range slices.SortedFunc(maps.Keys(f.snapshots), newestFirst) {
		cluster := v2StoreIn(f.snapshotData(p)).Children[v2ClusterDir].Children
		found := SnapshotMembers{Index: p.Index, Attributes: map[string][]string{}}
		found.Removed = slices.Sorted(maps.Keys(cluster["removed_members"].Children))
		for id, member := range cluster["members"].Children {
			found.Attributes[id] = []string{member.Children["raftAttributes"].Value, member.Children["attributes"].Value}
		}
		if len(found.Attributes) > 0 {
			return found, true
		}
	}
	return SnapshotMembers{}, false
}
