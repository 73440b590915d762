package compare

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// The defaults of etcd and etcdutl (server/embed/config.go, NewConfig). Most clusters use that token.
const (
	DefaultToken   identity.Token = "etcd-cluster"
	DefaultPeerURL string         = "http://localhost:2380"
)

// DistinctMembers returns one entry for each member of a backup's list. A restore on etcd 3.4 leaves the previous members in the database,
// so entries that share a peer URL count once. A voting member takes precedence over a learner.
func DistinctMembers(listed []ledger.MemberSeat) (distinct []ledger.MemberSeat) {
	for _, m := range listed {
		i := slices.IndexFunc(distinct, func(other ledger.MemberSeat) bool {
			return slices.ContainsFunc(m.PeerURLs, func(url string) bool { return slices.Contains(other.PeerURLs, url) })
		})
		if i < 0 {
			distinct = append(distinct, m)
		} else if distinct[i].Learner {
			distinct[i] = m
		}
	}
	return distinct
}

// defaultFounders returns the members that were started or restored with the default token. A member that was added later is never among
// them, because its ID includes the time (server/etcdserver/api/membership/member.go, NewMember).
func defaultFounders(listed []ledger.MemberSeat) (founders []identity.MemberID) {
	withDefaultURL := identity.ComputeMemberID([]string{DefaultPeerURL}, DefaultToken) // an update of the URL keeps the ID
	for _, m := range listed {
		if m.ID == withDefaultURL || m.ID == identity.ComputeMemberID(m.PeerURLs, DefaultToken) {
			founders = append(founders, m.ID)
		}
	}
	return founders
}

// WithDefaultToken returns the number of members from which the cluster was created with the default token, or 0 if its ID shows a
// different token.
func WithDefaultToken(cluster identity.ClusterID, listed []ledger.MemberSeat) int {
	founders := defaultFounders(listed)
	if identity.ComputeClusterID(founders) != cluster {
		return 0
	}
	return len(founders)
}

// WouldRepeatID reports whether steps that have restored some of a test cluster's members with the default token, and added the others,
// would repeat the ID of the backup's cluster at that cluster's own peer URLs. It is false for a cluster that had no second member.
func WouldRepeatID(backup []ledger.MemberSeat, restored, members int) bool {
	size := len(DistinctMembers(backup))
	if restoresAll := restored == members && members > 1; restoresAll {
		restored = size
	}
	return size > 1 && restored > 0 && restored == len(defaultFounders(backup))
}
