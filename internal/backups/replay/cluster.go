package replay

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// member is an entry of the members bucket (membership.Member in etcd's server).
type member struct {
	ID         uint64   `json:"id"`
	PeerURLs   []string `json:"peerURLs"`
	IsLearner  bool     `json:"isLearner,omitempty"`
	Name       string   `json:"name,omitempty"`
	ClientURLs []string `json:"clientURLs,omitempty"`
}

// cluster is the part of a database that describes the cluster itself. The temporary member must never learn about the real members, so
// this is the only state to which entries are applied here and not by etcd.
type cluster struct {
	members   map[identity.MemberID]member
	removed   map[identity.MemberID]bool
	version   string // such as "3.6.0"; empty if none has been set
	downgrade []byte // as it is stored; nil if there has never been one
	// spare holds further learners. Whether etcd has accepted them depends on --max-learners, so they count once they are mentioned again.
	spare map[identity.MemberID]member
	// v2Writes counts the requests of v2 clients, which no snapshot can contain.
	v2Writes int
}

func newCluster() *cluster {
	return &cluster{members: map[identity.MemberID]member{}, removed: map[identity.MemberID]bool{}, spare: map[identity.MemberID]member{}}
}

func (c *cluster) clone() *cluster {
	clone := *c
	clone.members = maps.Clone(c.members)
	clone.removed = maps.Clone(c.removed)
	clone.spare = maps.Clone(c.spare)
	return &clone
}

// ids returns the sorted IDs of the voters or of the learners.
func (c *cluster) ids(learners bool) []identity.MemberID {
	ids := slices.Sorted(maps.Keys(c.members))
	return slices.DeleteFunc(ids, func(id identity.MemberID) bool { return c.members[id].IsLearner != learners })
}

// promote makes a member a voter.
func (c *cluster) promote(id identity.MemberID) {
	if m, exists := c.members[id]; exists {
		m.IsLearner = false
		c.members[id] = m
	}
}

// withPromotions returns a copy in which a learner is a voter if the WALs show that it was promoted by the given index. etcd 3.5.1 to
// 3.5.19 do not record a promotion in the members bucket.
func (c *cluster) withPromotions(index uint64, sources []*source) *cluster {
	c = c.clone()
	for _, id := range c.ids(true) {
		var isVoter, isPromotedLater bool
		for _, s := range sources {
			isVoter = isVoter || s.Voters[id]
			for _, e := range s.Changes {
				if change := parseChange(e.Data); change.id == id && change.IsPromote {
					isVoter = isVoter || e.Index <= s.Commit
					isPromotedLater = isPromotedLater || e.Index > index
				}
			}
		}
		if isVoter && !isPromotedLater {
			c.promote(id)
		}
	}
	return c
}

// apply processes an entry of the kind wal.ClusterRequest or wal.V2Request.
func (c *cluster) apply(e wal.Entry) {
	if e.Type == wal.EntryConfChange {
		c.changeMembers(parseChange(e.Data))
		return
	}
	c.version = cmp.Or(e.ClusterVersion(), c.version)
	if e.Kind() == wal.V2Request {
		c.applyV2(e.V2())
		return
	}
	request := e.Request()
	if set := request.GetClusterMemberAttrSet(); set != nil {
		attributes := set.GetMemberAttributes()
		c.publish(identity.MemberID(set.GetMember_ID()), member{Name: attributes.GetName(), ClientURLs: attributes.GetClientUrls()})
	}
	if set := request.GetDowngradeInfoSet(); set != nil {
		info := struct {
			TargetVersion string `json:"target-version"`
			Enabled       bool   `json:"enabled"`
		}{Enabled: set.GetEnabled()}
		if info.Enabled {
			info.TargetVersion = set.GetVer()
		}
		c.downgrade, _ = json.Marshal(info) // these types always encode
	}
}

func (c *cluster) applyV2(r wal.V2) {
	var id identity.MemberID
	var attributes member
	switch {
	case r.Method != http.MethodPut && r.Method != http.MethodPost && r.Method != http.MethodDelete:
	case !strings.HasPrefix(r.Path, "/0/"):
		c.v2Writes++
	case path.Base(r.Path) == "attributes" && id.UnmarshalText([]byte(path.Base(path.Dir(r.Path)))) == nil:
		if json.Unmarshal([]byte(r.Value), &attributes) == nil {
			c.publish(id, attributes)
		}
	}
}

// publish records the name and client URLs with which a member has started.
func (c *cluster) publish(id identity.MemberID, attributes member) {
	c.acceptSpare(id)
	if m, exists := c.members[id]; exists {
		m.Name = attributes.Name
		m.ClientURLs = attributes.ClientURLs
		c.members[id] = m
	}
}

// acceptSpare makes a spare learner a member. It does nothing for any other ID.
func (c *cluster) acceptSpare(id identity.MemberID) {
	if m, isSpare := c.spare[id]; isSpare {
		c.members[id] = m
		delete(c.spare, id)
	}
}

// changeDetails is the context of a raftpb.ConfChange.
type changeDetails struct {
	member
	IsPromote bool `json:"isPromote"`
}

// memberChange is a decoded raftpb.ConfChange.
type memberChange struct {
	kind raftpb.ConfChangeType
	id   identity.MemberID
	changeDetails
}

func parseChange(data []byte) memberChange {
	var encoded raftpb.ConfChange
	_ = proto.Unmarshal(data, &encoded) // the WAL's checksum has shown that etcd wrote it
	change := memberChange{kind: encoded.GetType(), id: identity.MemberID(encoded.GetNodeId())}
	_ = json.Unmarshal(encoded.GetContext(), &change.changeDetails) // a removal has none
	return change
}

// changeMembers applies a raftpb.ConfChange, unless etcd would reject it (ValidateConfigurationChange in etcd's membership package).
func (c *cluster) changeMembers(change memberChange) {
	id, details := change.id, change.changeDetails
	c.acceptSpare(id)
	existing, exists := c.members[id]
	urlIsTaken := slices.ContainsFunc(slices.Collect(maps.Values(c.members)), func(other member) bool {
		return other.ID != uint64(id) &&
			slices.ContainsFunc(other.PeerURLs, func(url string) bool { return slices.Contains(details.PeerURLs, url) })
	})
	switch kind := change.kind; {
	case c.removed[id]:
	case kind == raftpb.ConfChangeRemoveNode && exists:
		delete(c.members, id)
		c.removed[id] = true
	case details.IsPromote && exists:
		c.promote(id)
	case kind == raftpb.ConfChangeRemoveNode || details.IsPromote || urlIsTaken:
	case kind == raftpb.ConfChangeUpdateNode && exists:
		existing.PeerURLs = details.PeerURLs
		c.members[id] = existing
	case kind == raftpb.ConfChangeAddLearnerNode && !exists && len(c.ids(true)) > 0:
		c.spare[id] = details.member
	case (kind == raftpb.ConfChangeAddNode || kind == raftpb.ConfChangeAddLearnerNode) && !exists:
		c.members[id] = details.member
	}
}
