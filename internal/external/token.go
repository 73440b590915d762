package external

import (
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// UsualToken is the default token of etcd and etcdutl (server/embed/config.go, NewConfig). Most clusters have it, so a restore without a
// token has the old cluster ID.
const UsualToken identity.Token = "etcd-cluster"

// TokenWarnings warns of a cluster ID that follows from the member list and the default token. It does not after a change of members.
func TokenWarnings(cluster identity.ClusterID, list []*pb.Member) []string {
	layout := harness.Layout{Token: UsualToken}
	for _, m := range list {
		layout.Seats = append(layout.Seats, harness.Seat{Name: m.Name, PeerURL: strings.Join(m.PeerURLs, ",")})
	}
	if layout.ClusterID() != cluster {
		return nil
	}
	return []string{"the cluster ID is that of the default --initial-cluster-token; give every restore a new token, or members of two " +
		"clusters with the same addresses can join each other"}
}
