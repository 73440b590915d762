package fetch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// ErrOtherCluster indicates that the endpoints belong to several clusters.
var ErrOtherCluster = errors.New("endpoints belong to different clusters")

// SeparateError lists the clusters that the endpoints belong to. It wraps ErrOtherCluster.
type SeparateError struct {
	Clusters [][]MemberStatus // two or more
}

func (e *SeparateError) Error() string { return ErrOtherCluster.Error() }

func (e *SeparateError) Unwrap() error { return ErrOtherCluster }

// Names describes the clusters and their members in one line.
func (e *SeparateError) Names() string {
	var descriptions []string
	for _, cluster := range e.Clusters {
		var members []string
		for _, m := range cluster {
			members = append(members, m.displayName())
		}
		descriptions = append(descriptions, strings.Join(members, " and ")+" with cluster ID "+cluster[0].Cluster.String())
	}
	return fmt.Sprintf("%d separate clusters: %s", len(descriptions), strings.Join(descriptions, "; "))
}

// CheckOne returns an error that wraps a *SeparateError if the responding members belong to several clusters.
func CheckOne(members []MemberStatus) error {
	if found := groupByCluster(members); len(found) > 1 {
		return problem.Classify(ErrSurvey, &SeparateError{Clusters: found})
	}
	return nil
}

// groupByCluster groups the responding members by cluster.
func groupByCluster(members []MemberStatus) (groups [][]MemberStatus) {
	for _, m := range members {
		if m.Fault != "" {
			continue
		}
		i := slices.IndexFunc(groups, func(cluster []MemberStatus) bool { return !inSeparateClusters(cluster[0], m) })
		if i < 0 {
			groups = append(groups, []MemberStatus{m})
		} else {
			groups[i] = append(groups[i], m)
		}
	}
	return groups
}

// inSeparateClusters reports whether two members belong to different clusters. Different clusters can have the same ID, after each member
// was restored as a single-member cluster or after --force-new-cluster was used on several members.
func inSeparateClusters(a, b MemberStatus) bool {
	switch {
	case a.Cluster != b.Cluster:
		return true
	case a.List == nil || b.List == nil: // without both member lists, only the cluster IDs can be compared
		return false
	case a.Member == b.Member: // either one member at two endpoints, or two processes with the same member ID
		return a.Published() != b.Published()
	}
	aListsB := Listed(a.List, b.Member) != nil
	bListsA := Listed(b.List, a.Member) != nil
	if aListsB != bListsA {
		// This also happens within one cluster while a membership change has reached only one of the two members. Treat them as
		// separate clusters only if the one that lacks the other is a leader that the other does not follow.
		if aListsB {
			a, b = b, a
		}
		return a.isLeader() && b.Leader != a.Member && (b.isLeader() || len(a.List) == 1)
	}
	return !aListsB
}

// Published returns the name and client URLs that the member has published. They distinguish processes that share a member ID.
func (m MemberStatus) Published() string {
	entry := Listed(m.List, m.Member)
	return entry.GetName() + " " + strings.Join(entry.GetClientURLs(), " ")
}

// Listed returns the list's entry for the member ID, or nil if there is none.
func Listed(list []*pb.Member, id identity.MemberID) *pb.Member {
	i := slices.IndexFunc(list, func(m *pb.Member) bool { return identity.MemberID(m.ID) == id })
	if i < 0 {
		return nil
	}
	return list[i]
}
