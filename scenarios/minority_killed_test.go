package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The largest possible minority is killed. etcd tolerates this without a restore.
var _ = Describe("loss of a minority", Label("etcd", "disaster:tolerable-loss"), func() {
	DescribeTable("the quorum is kept, writes continue, and no acknowledged write is lost", Label("via:no-restore"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, drill.Spec{Members: size, Fault: "kill", Lose: faults.Minority})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, faults.Kill(faults.Minority)))
			Expect(outage).To(HaveKeptQuorum())
			Expect(load.AwaitMore(ctx, 200)).To(Succeed(), "the survivors must continue to accept writes")

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the cluster must continue to accept writes with all its members")
			written := must(load.Stop(ctx))
			Expect(clusterIDs(ctx, cluster)).To(HaveEach(cluster.ID()))

			By("verifying the data")
			verdict := must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeZero())
		},
		Entry("3 members lose 1", Label("size:3", "short"), 3),
		Entry("5 members lose 2", Label("size:5", "full"), 5),
		Entry("7 members lose 3", Label("size:7", "full"), 7),
	)
})
