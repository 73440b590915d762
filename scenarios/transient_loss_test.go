package scenarios_test

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The quorum is lost temporarily and returns with its disks. Restoring a backup in this situation would discard writes.
var _ = Describe("transient loss", Label("etcd", "disaster:transient-loss"), func() {
	DescribeTable("the same cluster recovers and loses nothing",
		func(ctx SpecContext, fault faults.Fault) {
			skipUnlessSupported(ctx, fault)
			d := openDrill(ctx, drill.Spec{Members: 3, Fault: fault.Name(), Lose: fault.Target()})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, fault))
			Expect(outage).To(HaveLostQuorum())

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the cluster must continue to accept writes")
			written := must(load.Stop(ctx))
			Expect(clusterIDs(ctx, cluster)).To(HaveEach(cluster.ID()))

			By("verifying the data")
			verdict := must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Tally.Unknown).To(BeNumerically(">", 0), "the fault should interrupt in-flight requests")
			Expect(verdict.Loss.Writes).To(BeZero())
		},
		Entry("2 of 3 members stopped and restarted", Label("size:3", "short", "via:restart", "fault:stop"), SpecTimeout(3*time.Minute),
			faults.Stop(faults.Quorum)),
		Entry("2 of 3 members frozen and thawed", Label("size:3", "short", "via:thaw", "fault:pause"), SpecTimeout(3*time.Minute),
			faults.Pause(faults.Quorum)),
		Entry("2 of 3 members disconnected and reconnected", Label("size:3", "short", "via:rejoin", "fault:isolate"),
			SpecTimeout(3*time.Minute), faults.Isolate(faults.Quorum)),
		Entry("2 of 3 members killed one by one and restarted", Label("size:3", "via:restart", "fault:roll"), faults.Roll(faults.Quorum)),
	)
})
