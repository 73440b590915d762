package verify

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// MemberStatus is what one member of a cluster said of itself. Nothing in it is concluded from something else.
type MemberStatus struct {
	Name     string `json:"name"`
	Endpoint string `json:"endpoint,omitempty"`
	// Fault says why the member gave no answer. The Cluster can still be known, from its peer port.
	Fault   string             `json:"fault,omitempty"`
	Cluster identity.ClusterID `json:"cluster,omitempty"`
	Member  identity.MemberID  `json:"member,omitempty"`
	// Leader is 0 if the member knows none.
	Leader   identity.MemberID `json:"leader,omitempty"`
	Revision int64             `json:"revision,omitempty"`
	Applied  uint64            `json:"applied,omitempty"` // the index of the last raft entry that it has applied
	Hash     uint32            `json:"hash,omitempty"`    // the HashKV with which it was compared; 0 if it was not
	Version  string            `json:"version,omitempty"`
	Learner  bool              `json:"learner,omitempty"`
	Alarms   []string          `json:"alarms,omitempty"`
	// InBackup is set if its member ID is one of the backup's.
	InBackup bool `json:"inBackup,omitempty"`
	// Log has the last lines of its log that say "fatal" or "panic".
	Log []string `json:"log,omitempty"`
}

// LargestCluster returns the members of the cluster with the most answers: they have one cluster ID and one leader, and each has a member ID of
// its own.
func LargestCluster(all []MemberStatus) (largest []MemberStatus) {
	most := -1
	for _, first := range all {
		var cluster []MemberStatus
		answers := 0
		for _, m := range all {
			twin := slices.ContainsFunc(cluster, func(other MemberStatus) bool { return other.Member == m.Member })
			if m.Leader == 0 || m.Cluster != first.Cluster || m.Leader != first.Leader || twin {
				continue
			}
			cluster = append(cluster, m)
			if m.Fault == "" {
				answers++
			}
		}
		if len(cluster) > 0 && answers > most {
			largest, most = cluster, answers
		}
	}
	return largest
}

// Note notes the members as they were seen, and those that do not answer, have no leader or an alarm, or are not in one cluster with the
// most. Whoever knows that a silent member need not answer changes Missing afterwards.
func (r *ExternalRecovery) Note(members []MemberStatus) {
	r.Members = members
	r.Missing, r.Leaderless, r.Alarms, r.Elsewhere, r.Apart = nil, nil, nil, nil, nil
	together, cluster := LargestCluster(members), usualCluster(members)
	for _, m := range members {
		for _, alarm := range m.Alarms {
			if !slices.Contains(r.Alarms, alarm) { // each member tells those of all
				r.Alarms = append(r.Alarms, alarm)
			}
		}
		switch {
		case m.Cluster != 0 && m.Cluster != cluster:
			r.Elsewhere = append(r.Elsewhere, m.Name)
		case m.Leader != 0 && !slices.ContainsFunc(together, func(other MemberStatus) bool { return other.Name == m.Name }):
			r.Apart = append(r.Apart, m.Name)
		case m.Fault != "":
			r.Missing = append(r.Missing, m.Name)
		case m.Leader == 0:
			r.Leaderless = append(r.Leaderless, m.Name)
		}
	}
}

// NoteHashes notes the HashKV with which members were compared.
func (r *ExternalRecovery) NoteHashes(compared []Member) {
	for i, seen := range r.Members {
		at := slices.IndexFunc(compared, func(m Member) bool { return m.Name == seen.Name })
		if at >= 0 {
			r.Members[i].Hash = compared[at].HashKV
		}
	}
}

// usualCluster returns the ID of the largest cluster or, if no member has a leader, the ID that most members have.
func usualCluster(all []MemberStatus) (usual identity.ClusterID) {
	if together := LargestCluster(all); len(together) > 0 {
		return together[0].Cluster
	}
	count := map[identity.ClusterID]int{}
	for _, m := range all {
		if count[m.Cluster]++; m.Cluster != 0 && (usual == 0 || count[m.Cluster] > count[usual]) {
			usual = m.Cluster
		}
	}
	return usual
}
