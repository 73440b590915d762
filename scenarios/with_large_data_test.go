package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Some etcd code paths, such as WAL rotation and Raft snapshots, run only with more data than a short drill writes.
//
// Steps do not suffice, because drilltest.Start has no heavy workload, and cannot skip a spec after a known crash of etcd.
var _ = Describe("a large cluster", Label("etcd", "nightly", "disaster:large", "size:3"), func() {
	DescribeTable("recovers with every acknowledged write",
		func(ctx SpecContext, spec drill.Spec) {
			spec.Members = 3
			spec.Route = recovery.RouteRestart
			skipUnlessSupported(ctx, must(faults.Parse(spec.Fault, spec.Lose)))
			Expect(verdictUnlessKnownCrash(ctx, spec)).To(BeIntact())
		},
		Entry("with more than one 64 MB WAL file, and more than 10,000 records in each defragmentation",
			drill.Spec{Fault: "kill", Lose: faults.All, Workload: drill.Heavy, Keys: 40_000, ValueBytes: 2000}),
		Entry("when a member lags so far behind that it receives a Raft snapshot",
			drill.Spec{Fault: "lag", Lose: faults.Minority, Auth: true}),
	)
})
