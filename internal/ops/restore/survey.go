package restore

import (
	"context"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// lineage says which cluster a running member belongs to.
type lineage int

const (
	otherCluster lineage = iota
	oldCluster           // the cluster that the restore replaces
	planCluster          // the cluster that the restore creates
)

// survey holds the responses from the addresses at which members are expected.
type survey struct {
	members []sighting
	// unidentified lists the servers that respond, but not with their IDs.
	unidentified []probe.Unidentified
}

// sighting is a running member and its relation to the restore.
type sighting struct {
	probe.Sighting
	lineage lineage // otherCluster until survey.classify or survey.expecting sets it
}

func newSurvey(found probe.Survey) survey {
	s := survey{unidentified: found.Unidentified}
	for _, m := range found.Members {
		s.members = append(s.members, sighting{Sighting: m})
	}
	return s
}

// readCluster returns the members that belong to one cluster, and finds out whether they have quorum.
func (s survey) readCluster(ctx context.Context, surveyor *probe.Surveyor, cluster identity.ClusterID) survey {
	found := survey{members: s.inCluster(cluster)}
	var members []*probe.Sighting
	for i := range found.members {
		members = append(members, &found.members[i].Sighting)
	}
	surveyor.Read(ctx, members)
	return found
}

// of returns the members that have the given lineage.
func (s survey) of(l lineage) []sighting {
	return slices.DeleteFunc(slices.Clone(s.members), func(m sighting) bool { return m.lineage != l })
}

// inCluster returns the members that have the given cluster ID, whatever their lineage.
func (s survey) inCluster(cluster identity.ClusterID) []sighting {
	return slices.DeleteFunc(slices.Clone(s.members), func(m sighting) bool { return m.Cluster != cluster })
}

// at returns the member that has one of the peer URLs.
func (s survey) at(peerURLs []string) (sighting, bool) {
	if i := slices.IndexFunc(s.members, func(m sighting) bool { return m.IsAt(peerURLs) }); i >= 0 {
		return s.members[i], true
	}
	return sighting{}, false
}

// expecting returns a copy of the survey in which the given cluster is the plan's.
func (s survey) expecting(cluster identity.ClusterID) survey {
	s.members = slices.Clone(s.members)
	for i, m := range s.members {
		if m.Cluster == cluster {
			s.members[i].lineage = planCluster
		}
	}
	return s
}

// sharesMember reports whether the member's cluster has a member ID in common with a database.
func (s sighting) sharesMember(database recovery.Source) bool {
	inDatabase := func(entry probe.Listed) bool {
		return slices.Contains(database.MemberIDs(), identity.MemberID(entry.ID))
	}
	return inDatabase(s.Self) || slices.ContainsFunc(s.List, inDatabase)
}

// classify sets the lineage of every member. earlier lists the clusters that earlier restores on this node created.
func (s *survey) classify(ctx context.Context, b backup, planned identity.ClusterID, earlier []identity.ClusterID) error {
	for i := range s.members {
		m := &s.members[i]
		switch {
		case m.Cluster == planned:
			m.lineage = planCluster
		case slices.Contains(earlier, m.Cluster):
			m.lineage = oldCluster
		default:
			descends, err := m.descendsFrom(ctx, b)
			if err != nil {
				return fmt.Errorf("compare %s with the backup: %w", m.Name(), err)
			}
			if descends {
				m.lineage = oldCluster
			}
		}
	}
	return nil
}

// descendsFrom reports whether the member belongs to the cluster that the backup was taken from, or to one that was restored from it.
//
// IDs are not enough to tell. They depend only on the peer URLs and the token, so a node that starts on an empty data directory with its
// original flags, as kubeadm's first node does, gets the old IDs again. Only its data shows the difference.
func (s sighting) descendsFrom(ctx context.Context, b backup) (bool, error) {
	if s.Quorum && s.Revision > 0 && s.Revision < b.source.RestorePoint {
		return false, nil
	}
	// A key that has not changed since the restore point must be in the backup, provided that the member has reached that point.
	unchanged := slices.DeleteFunc(slices.Clone(s.Sample), func(put offline.Put) bool { return put.Revision > b.source.RestorePoint })
	if len(unchanged) > 0 && s.Revision >= b.source.RestorePoint {
		return offline.Contains(ctx, b.worker, b.source.Path, unchanged)
	}
	return s.sharesMember(b.source), nil
}

// hasQuorum reports whether one of the members has been seen to have quorum.
func hasQuorum(members []sighting) bool {
	return slices.ContainsFunc(members, func(m sighting) bool { return m.Quorum })
}

// mayHaveQuorum reports whether the members of one cluster have quorum, or a majority of them is running but could not be asked.
func mayHaveQuorum(members []sighting) bool {
	var voters, unasked int
	for _, m := range members {
		voters = max(voters, len(slices.DeleteFunc(slices.Clone(m.List), func(entry probe.Listed) bool { return entry.Learner })))
		if !m.Self.Learner && m.ClientURL == "" {
			unasked++
		}
	}
	return hasQuorum(members) || unasked > voters/2
}

// byCluster groups members by their cluster ID, in the order of their first appearance.
func byCluster(members []sighting) (clusters [][]sighting) {
	for _, m := range members {
		if i := slices.IndexFunc(clusters, func(c []sighting) bool { return c[0].Cluster == m.Cluster }); i >= 0 {
			clusters[i] = append(clusters[i], m)
		} else {
			clusters = append(clusters, []sighting{m})
		}
	}
	return clusters
}

func namesOf(members []sighting) string {
	var names []string
	for _, m := range members {
		names = append(names, m.Name())
	}
	return list(names)
}
