package harness

import (
	"sync"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/presence"
)

// startedMembers has, for each member ID of a cluster, the Member that was started last. All clients of the cluster share it. The methods
// of a nil pointer do nothing.
type startedMembers struct {
	mu   sync.Mutex
	byID map[identity.MemberID]*Member
}

func newStartedMembers() *startedMembers {
	return &startedMembers{byID: map[identity.MemberID]*Member{}}
}

func (s *startedMembers) add(m *Member) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byID[m.id] = m
}

// attribute records a response with an unexpected cluster ID for the member whose ID it has, if the client had asked for that member's
// cluster. A member of a different cluster has a different member ID, because etcd derives it from the cluster token.
func (s *startedMembers) attribute(response *ForeignAnswerError) {
	if s == nil {
		return
	}
	s.mu.Lock()
	m := s.byID[response.Member]
	s.mu.Unlock()
	if m != nil && m.access.Cluster == response.AskedCluster {
		presence.Of(m).NoteWrongResponse(presence.Response{Method: response.Method, Cluster: uint64(response.From)})
	}
}
