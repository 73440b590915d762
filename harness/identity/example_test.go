package identity_test

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// This example predicts the ID of a three-member cluster. A restore on the same peer URLs needs a new token to get a different ID.
func ExampleComputeClusterID() {
	peerURLs := []string{"http://127.0.0.1:23801", "http://127.0.0.1:23802", "http://127.0.0.1:23803"}
	clusterID := func(token identity.Token) identity.ClusterID {
		var members []identity.MemberID
		for _, peerURL := range peerURLs {
			members = append(members, identity.ComputeMemberID([]string{peerURL}, token))
		}
		return identity.ComputeClusterID(members)
	}

	original := clusterID("vector")
	fmt.Println("cluster ID:", original)
	fmt.Println("same ID with a fresh token:", clusterID(identity.FreshToken()) == original)
	// Output:
	// cluster ID: c11229f97d70b35a
	// same ID with a fresh token: false
}
