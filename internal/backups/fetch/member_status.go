package fetch

import (
	"cmp"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// MemberStatus is the status that the member at one endpoint reported.
type MemberStatus struct {
	Endpoint string
	Name     string // from the member list
	Member   identity.MemberID
	Cluster  identity.ClusterID
	Leader   identity.MemberID // 0 if the member has no leader
	Learner  bool
	Errors   []string // active alarms and the lack of a leader, in etcd's own wording
	Version  string
	Revision int64
	Applied  uint64 // index of the last applied Raft entry
	Term     uint64
	// Settled reports whether Revision corresponds to Applied, which is the case if nothing was committed between two status requests.
	Settled bool
	DBBytes int64
	// List is the member list according to this member. It is nil for a learner, which does not serve the list, and if access is denied.
	List []*pb.Member
	// Fault is the reason why the status could not be read. Survey then sets only Endpoint, Fault, Err and Refused.
	Fault string
	// Err is the error behind Fault.
	Err error
	// Refused is set if the Fault is not ErrUnreachable, for example because of an untrusted certificate or a rejected login.
	Refused bool
}

// isHealthy reports whether the member responded, has a leader and reports no errors.
func (m MemberStatus) isHealthy() bool { return m.Fault == "" && m.Leader != 0 && len(m.Errors) == 0 }

// isLeader reports whether the member considers itself the leader.
func (m MemberStatus) isLeader() bool { return m.Leader != 0 && m.Leader == m.Member }

// displayName returns the member's name and endpoint for use in messages.
func (m MemberStatus) displayName() string {
	if m.Name == "" {
		return m.Endpoint
	}
	return m.Name + " (" + m.Endpoint + ")"
}

// maxLag is how many Raft entries a member may be behind the most advanced member and still count as up to date. A busy cluster applies
// about that many between two responses.
const maxLag = 1000

// Choose returns the best member to save a snapshot from. It prefers a healthy, up-to-date follower, because the leader is busier. The
// second choice is a healthy leader, and the last is the member that has applied the most entries.
func Choose(members []MemberStatus) (MemberStatus, error) {
	responding := slices.DeleteFunc(slices.Clone(members), func(m MemberStatus) bool { return m.Fault != "" })
	if len(responding) == 0 {
		return MemberStatus{}, fmt.Errorf("%w: no endpoint responded", ErrNoMember)
	}
	mostAdvanced := slices.MaxFunc(responding, func(a, b MemberStatus) int { return cmp.Compare(a.Applied, b.Applied) })
	followers := rank(responding, func(m MemberStatus) bool {
		isFollower := !m.isLeader() && !m.Learner
		upToDate := m.Applied+maxLag >= mostAdvanced.Applied
		return m.isHealthy() && isFollower && upToDate
	})
	leaders := rank(responding, func(m MemberStatus) bool { return m.isHealthy() && m.isLeader() })
	if candidates := slices.Concat(followers, leaders); len(candidates) > 0 {
		return candidates[0], nil
	}
	return mostAdvanced, nil
}

// rank returns the members for which eligible returns true, the most advanced first.
func rank(members []MemberStatus, eligible func(MemberStatus) bool) []MemberStatus {
	chosen := slices.DeleteFunc(slices.Clone(members), func(m MemberStatus) bool { return !eligible(m) })
	slices.SortStableFunc(chosen, func(a, b MemberStatus) int {
		return cmp.Or(cmp.Compare(b.Applied, a.Applied), cmp.Compare(b.Revision, a.Revision))
	})
	return chosen
}
