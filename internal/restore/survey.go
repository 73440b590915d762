package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness/identity"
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
	unidentified []unidentified
}

// unidentified is a failed attempt to identify the server at a URL.
type unidentified struct {
	url     string
	err     error
	serving bool // it responds at a client URL, so it may have quorum
}

// of returns the members that have the given lineage.
func (s survey) of(l lineage) []sighting {
	return slices.DeleteFunc(slices.Clone(s.members), func(m sighting) bool { return m.lineage != l })
}

// at returns the member that has one of the peer URLs.
func (s survey) at(peerURLs []string) (sighting, bool) {
	if i := slices.IndexFunc(s.members, func(m sighting) bool { return m.isAt(peerURLs) }); i >= 0 {
		return s.members[i], true
	}
	return sighting{}, false
}

// expecting returns a copy of the survey in which the given cluster is the plan's.
func (s survey) expecting(cluster identity.ClusterID) survey {
	s.members = slices.Clone(s.members)
	for i, m := range s.members {
		if m.cluster == cluster {
			s.members[i].lineage = planCluster
		}
	}
	return s
}

// surveyor finds the running members. It only reads from them.
type surveyor struct {
	Credentials
	// addresses maps each peer URL at which a member is expected to the client URLs that the member is known to have.
	addresses map[string][]string
}

// add records that a member is expected at the peer URLs.
func (s *surveyor) add(peerURLs, clientURLs []string) {
	if s.addresses == nil {
		s.addresses = map[string][]string{}
	}
	for _, peerURL := range peerURLs {
		s.addresses[peerURL] = append(s.addresses[peerURL], clientURLs...)
	}
}

// identify asks every address for its IDs and its member list.
func (s *surveyor) identify(ctx context.Context, addresses map[string][]string) survey {
	var found survey
	var mu sync.Mutex
	var wg sync.WaitGroup
	for peerURL, clientURLs := range addresses {
		wg.Go(func() {
			member, failure := s.identifyOne(ctx, peerURL, clientURLs)
			mu.Lock()
			defer mu.Unlock()
			if failure.err == nil {
				found.addMember(member)
			} else if !errors.Is(failure.err, errSilent) {
				found.unidentified = append(found.unidentified, failure)
			}
		})
	}
	wg.Wait()
	return found
}

// identifyOne identifies the member at a peer URL. If the server rejects the request, which may be because peers have their own CA, it
// tries the client URLs. The sighting is valid only if the second result's err is nil. That err is errSilent if nothing responds.
func (s *surveyor) identifyOne(ctx context.Context, peerURL string, clientURLs []string) (sighting, unidentified) {
	member, err := s.probePeer(ctx, peerURL)
	failure := unidentified{url: peerURL, err: err}
	if err == nil || errors.Is(err, errSilent) {
		return member, failure
	}
	for _, clientURL := range clientURLs {
		member, err := s.probeClient(ctx, clientURL)
		if err == nil {
			return member, unidentified{}
		}
		if !errors.Is(err, errSilent) {
			failure = unidentified{url: clientURL, err: err, serving: true}
		}
	}
	return sighting{}, failure
}

// addMember adds a member, unless it has already responded at another URL.
func (s *survey) addMember(m sighting) {
	same := func(other sighting) bool {
		return m.self.ID != 0 && other.self.ID == m.self.ID && other.cluster == m.cluster
	}
	if !slices.ContainsFunc(s.members, same) {
		s.members = append(s.members, m)
	}
}

// run identifies the members at the expected addresses and in those members' lists, and reads their state. It does not read the state of
// members whose cluster ID is skip, which is 0 to read all of them.
func (s *surveyor) run(ctx context.Context, skip identity.ClusterID) (survey, error) {
	found := s.identify(ctx, s.addresses)
	added := map[string][]string{} // members that joined after the backup
	for _, m := range found.members {
		for _, entry := range m.list {
			for _, peerURL := range entry.PeerURLs {
				if _, known := s.addresses[peerURL]; !known {
					added[peerURL] = entry.ClientURLs
				}
			}
		}
	}
	more := s.identify(ctx, added)
	for _, m := range more.members {
		found.addMember(m)
	}
	found.unidentified = append(found.unidentified, more.unidentified...)
	var wg sync.WaitGroup
	for i := range found.members {
		m := &found.members[i]
		wg.Go(func() {
			if m.cluster == skip {
				return
			}
			s.readData(ctx, m, s.clientURLs(*m))
			if m.revision == 0 && m.peerURL != "" {
				m.revision = s.peerRevision(ctx, m.peerURL)
			}
		})
	}
	wg.Wait()
	slices.SortFunc(found.members, func(a, b sighting) int { return cmp.Compare(a.name(), b.name()) })
	slices.SortFunc(found.unidentified, func(a, b unidentified) int { return cmp.Compare(a.url, b.url) })
	return found, context.Cause(ctx)
}

// readCluster returns the identified members that belong to one cluster, and finds out whether they have quorum.
func (s *surveyor) readCluster(ctx context.Context, all survey, cluster identity.ClusterID) survey {
	found := survey{members: all.expecting(cluster).of(planCluster)}
	var wg sync.WaitGroup
	for i, m := range found.members {
		wg.Go(func() { s.readData(ctx, &found.members[i], s.clientURLs(m)) })
	}
	wg.Wait()
	return found
}

// clientURLs returns the URLs at which a member may serve clients. A member that has published none has never had quorum, and serves none.
func (s *surveyor) clientURLs(m sighting) []string {
	switch {
	case m.clientURL != "":
		return []string{m.clientURL}
	case m.self.ID == 0: // it does not list the peer URL at which it responded
		return s.addresses[m.peerURL]
	}
	return m.self.ClientURLs
}

// classify sets the lineage of every member. earlier lists the clusters that earlier restores on this node created.
func (s *survey) classify(ctx context.Context, b backup, planned identity.ClusterID, earlier []identity.ClusterID) error {
	for i := range s.members {
		m := &s.members[i]
		switch {
		case m.cluster == planned:
			m.lineage = planCluster
		case slices.Contains(earlier, m.cluster):
			m.lineage = oldCluster
		default:
			descends, err := m.descendsFrom(ctx, b)
			if err != nil {
				return fmt.Errorf("compare %s with the backup: %w", m.name(), err)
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
	if s.quorum && s.revision > 0 && s.revision < b.source.RestorePoint {
		return false, nil
	}
	// A key that has not changed since the restore point must be in the backup, provided that the member has reached that point.
	unchanged := slices.DeleteFunc(slices.Clone(s.sample), func(put offline.Put) bool { return put.Revision > b.source.RestorePoint })
	if len(unchanged) > 0 && s.revision >= b.source.RestorePoint {
		return offline.Contains(ctx, b.worker, b.source.Path, unchanged)
	}
	return s.sharesMember(b.source), nil
}

// hasQuorum reports whether the members of one cluster have quorum. If none of them can be asked, a majority that responds is assumed to
// have it.
func hasQuorum(members []sighting) bool {
	var voters, responding int
	asked := false
	for _, m := range members {
		if m.quorum {
			return true
		}
		asked = asked || m.clientURL != ""
		voters = max(voters, len(slices.DeleteFunc(slices.Clone(m.list), func(entry listed) bool { return entry.Learner })))
		if !m.self.Learner {
			responding++
		}
	}
	return !asked && responding > voters/2
}

// byCluster groups members by their cluster ID, in the order of their first appearance.
func byCluster(members []sighting) (clusters [][]sighting) {
	for _, m := range members {
		if i := slices.IndexFunc(clusters, func(c []sighting) bool { return c[0].cluster == m.cluster }); i >= 0 {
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
		names = append(names, m.name())
	}
	return list(names)
}
