//go:build kube

package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The nodes that host a quorum are lost. Their members are restored on the remaining nodes.
var _ = Describe("nodes that host a quorum are lost", Label(
	"etcd", "kube", "disaster:machines-lost", "fault:lose-node", "via:snapshot", "size:3",
), func() {
	It("a snapshot saved from the survivor restores every write up to its restore point", Serial, func(ctx SpecContext) {
		etcd := startWorkload(ctx, drill.Spec{Members: 3, Fault: "lose-node", Lose: faults.Quorum})

		etcd.Inject(faults.LoseNode(faults.Quorum))
		Expect(etcd).To(HaveLostQuorum())

		etcd.RestoreWithoutBump(etcd.Backup())
		Expect(etcd).To(HaveIntactKeyspace())
		Expect(etcd).To(HaveFreshClusterID())
	})
})
