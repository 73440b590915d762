package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The zone that hosts the quorum is cut off from the network. Its members keep running, and the remaining members can only serve reads.
var _ = Describe("quorum isolated", Label("etcd", "disaster:quorum-isolated"), func() {
	It("a snapshot saved from a survivor restores every write up to its restore point",
		Label("via:snapshot", "size:3", "short", "kube", "nightly"),
		func(ctx SpecContext) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3, Fault: "isolate", Lose: faults.Quorum})

			etcd.Inject(faults.Isolate(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())

			etcd.RestoreWithoutBump(etcd.Backup())
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
		})
})
