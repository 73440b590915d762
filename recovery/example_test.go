package recovery_test

import (
	"fmt"
	"log"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func ExampleNewPlan() {
	// In real code, offline.Check returns the manifest.
	backup := recovery.Source{
		Kind:         recovery.SavedSnapshot,
		Path:         "backup.db",
		SHA256:       "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
		RestorePoint: 42,
		LastRecord:   42,
	}
	lostCluster := harness.Layout{
		Token: "etcd-cluster",
		Seats: []harness.Seat{
			{Name: "m1", PeerURL: "http://m1:2380"},
			{Name: "m2", PeerURL: "http://m2:2380"},
			{Name: "m3", PeerURL: "http://m3:2380"},
		},
	}

	// The token must never have been used before. In real code, call identity.FreshToken.
	plan, err := recovery.NewPlan(backup, lostCluster, "restored-1", recovery.WithBump(recovery.UsualBump))
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println("new cluster ID:", plan.ClusterID != lostCluster.ClusterID())
	fmt.Println("revision:", plan.Revision())
	for _, member := range plan.Members {
		fmt.Println("restore", member.Name, "into", member.DataDir)
	}
	// Output:
	// new cluster ID: true
	// revision: 1000000042
	// restore m1 into m1.etcd
	// restore m2 into m2.etcd
	// restore m3 into m3.etcd
}
