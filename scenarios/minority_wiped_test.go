package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The largest possible minority permanently loses its disks. These members cannot rejoin with their old IDs and are removed and replaced.
var _ = Describe("loss of a minority of disks", Label("etcd", "disaster:tolerable-wiped"), func() {
	DescribeTable("the lost members are replaced while writes continue, and no acknowledged write is lost", Label("via:replace"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, drill.Spec{Members: size, Fault: "wipe", Lose: faults.Minority, Route: recovery.RouteReplace})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, faults.Wipe(faults.Minority)))
			Expect(outage).To(HaveKeptQuorum())

			By("planning the recovery")
			plan := must(d.PlanReplace(outage))

			By("running the recovery plan")
			grown := must(d.Follow(ctx, plan, cluster))
			Expect(grown.Size()).To(Equal(size))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the cluster must continue to accept writes with its new members")
			written := must(load.Stop(ctx))
			Expect(clusterIDs(ctx, grown.Cluster)).To(HaveEach(cluster.ID()))

			By("verifying the data")
			evidence := drill.Recovery{Ledger: written, Outage: outage, Plan: plan, Restored: grown}
			verdict := must(d.VerifyHealed(ctx, evidence.Healed()))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeZero())
		},
		Entry("3 members lose 1", Label("size:3", "short"), 3),
		Entry("5 members lose 2", Label("size:5", "full"), 5),
	)
})
