package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The restored cluster can have fewer or more members than the lost cluster.
var _ = Describe("a different cluster size", Label("etcd", "disaster:back-in-another-size"), func() {
	DescribeTable("a snapshot restores any number of members, each with every write up to its restore point",
		Label("via:snapshot"),
		func(ctx SpecContext, from, to int) {
			d := openDrill(ctx, drill.Spec{
				Members: from, RestoreMembers: to, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))
			Expect(plan.Members).To(HaveLen(to))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(clusterIDs(ctx, newCluster.Cluster)).To(And(HaveLen(to), HaveEach(plan.ClusterID), Not(ContainElement(old.ID()))))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())
		},
		Entry("3 members restored as 1", Label("size:3-to-1"), 3, 1),
		Entry("1 member restored as 3", Label("size:1-to-3"), 1, 3),
		Entry("3 members restored as 5", Label("size:3-to-5", "full"), 3, 5),
		Entry("5 members restored as 3", Label("size:5-to-3", "full"), 5, 3),
	)
})
