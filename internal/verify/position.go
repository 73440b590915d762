package verify

import "github.com/etcd-drill/etcd-drill/harness/identity"

// LogPosition is a position in a cluster's Raft log.
type LogPosition struct {
	Cluster identity.ClusterID // 0 if unknown, as for a backup
	Applied uint64             // the applied index
}

// Continues reports whether a member at position p has continued the Raft log from the earlier position, rather than being restored from a
// backup. The cluster ID alone cannot tell: a restore with the same token and peer URLs yields the same ID, but starts a new log.
func (p LogPosition) Continues(earlier LogPosition) bool {
	sameCluster := earlier.Cluster == 0 || p.Cluster == earlier.Cluster
	return sameCluster && p.Applied >= earlier.Applied
}
