package replay

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// Member is an entry of a cluster's member list. Name and ClientURLs are empty if the files do not show that the member has started.
type Member struct {
	ID         identity.MemberID
	Name       string
	PeerURLs   []string
	ClientURLs []string
	Learner    bool
}

// Members returns the latest member list that a stopped member's files show, sorted by ID, or nil if none survives. If the last changes
// may not have been committed, an added member is included, and so is a removed one.
func Members(files *memberfiles.Files) (members []Member) {
	lists := memberLists(files)
	if len(lists) == 0 {
		return nil
	}
	start := slices.MaxFunc(lists, func(a, b memberList) int { return cmp.Compare(a.reach(files.WAL), b.reach(files.WAL)) })
	c := start.cluster
	if log := files.WAL; log != nil {
		c = c.withPromotions(start.index, []*source{{Log: log}})
		committed := max(log.Commit, files.Applied())
		_ = log.Read(start.index+1, log.Last().Index, func(e wal.Entry) error { // after an error, the list so far is the latest one
			isRemoval := e.Type == wal.EntryConfChange && parseChange(e.Data).kind == raftpb.ConfChangeRemoveNode
			isDoubtfulRemoval := isRemoval && e.Index > committed
			if kind := e.Kind(); (kind == wal.ClusterRequest || kind == wal.V2Request) && !isDoubtfulRemoval {
				c.apply(e)
			}
			return nil
		})
	}
	for _, id := range slices.Sorted(maps.Keys(c.members)) {
		m := c.members[id]
		for _, other := range lists { // etcd 3.5.1 to 3.5.19 do not store every name in the database
			if known := other.cluster.members[id]; m.Name == "" {
				m.Name = known.Name
				m.ClientURLs = known.ClientURLs
			}
		}
		members = append(members, Member{ID: id, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, Learner: m.IsLearner})
	}
	return members
}

// memberList is the membership at an index.
type memberList struct {
	index   uint64
	cluster *cluster
}

// reach returns the index up to which a WAL, which may be nil, continues the list without a gap.
func (l memberList) reach(log *wal.Log) uint64 {
	if log == nil {
		return l.index
	}
	_, last := log.Span(l.index + 1)
	return max(l.index, last)
}

// memberLists returns the lists from which Members can start, the most reliable first. Before 3.6, etcd takes its members from the v2
// store and the WAL, and the copy in its database can be wrong.
func memberLists(files *memberfiles.Files) []memberList {
	var databases, others []memberList
	for _, d := range files.Databases() {
		if b := (&base{source: d.Source}); d.IsIntact() && b.read() == nil && len(b.cluster.members) > 0 {
			databases = append(databases, memberList{index: b.position.Index, cluster: b.cluster})
		}
	}
	if stored, ok := files.SnapshotMembers(); ok {
		others = append(others, memberList{index: stored.Index, cluster: clusterIn(stored)})
	}
	if files.WAL != nil && files.WAL.First() == 1 { // the first entries add the members, even after a restore
		others = append(others, memberList{cluster: newCluster()})
	}
	if etcdversion.UsesV2Store(files.Version()) {
		return append(others, databases...)
	}
	return append(databases, others...)
}

func clusterIn(stored memberfiles.SnapshotMembers) *cluster {
	c := newCluster()
	var id identity.MemberID
	for key, objects := range stored.Attributes {
		if id.UnmarshalText([]byte(key)) != nil {
			continue
		}
		m := member{ID: uint64(id)}
		for _, object := range objects {
			_ = json.Unmarshal([]byte(object), &m) // a member that has not started may lack attributes
		}
		c.members[id] = m
	}
	for _, key := range stored.Removed {
		if id.UnmarshalText([]byte(key)) == nil {
			c.removed[id] = true
		}
	}
	return c
}
