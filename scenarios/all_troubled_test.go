package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// All members have the same fault, as when they share a storage system or a network. Clients write before, during and after the fault.
var _ = Describe("all members degraded", Label("etcd", "disaster:all-troubled", "size:3"), func() {
	DescribeTable("the same cluster recovers with every acknowledged write",
		func(ctx SpecContext, fault faults.Fault) {
			skipUnlessSupported(ctx, fault)
			d := openDrill(ctx, drill.Spec{Members: 3, Fault: fault.Name(), Lose: fault.Target(), Route: recovery.RouteRestart})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, fault))

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the cluster must continue to accept writes")
			written := must(load.Stop(ctx))

			By("verifying the data")
			Expect(must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))).To(BeIntact())
		},
		Entry("their disks are full", Label(needsFaultyDisks), faults.FullDisk(faults.All)),
		Entry("their disks fail", Label(needsFaultyDisks), faults.FailDisk(faults.All)),
		Entry("their disks are slow", Label(needsFaultyDisks, "full"), faults.SlowDisk(faults.All)),
		Entry("their network is slow", Label("full"), faults.SlowNetwork(faults.All)),
		Entry("their network loses packets", Label("full"), faults.LossyNetwork(faults.All)),
	)
})
