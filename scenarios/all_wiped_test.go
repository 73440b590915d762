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

// All members and their disks are lost. Only an earlier snapshot remains.
var _ = Describe("all wiped", Label("etcd", "disaster:all-wiped"), func() {
	DescribeTable("an earlier snapshot restores every write up to its restore point, and loses later writes",
		Label("issue:kubernetes#131115", "via:snapshot"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, withDisaster("all-wiped", drill.Spec{
				Members: size, Source: recovery.SavedSnapshot, Backup: drill.Before,
			}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("all-wiped")))
			Expect(outage).To(HaveLostQuorum())
			Expect(outage.Heal(ctx)).To(MatchError(faults.ErrIrreversible), "a wipe should be irreversible")

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(clusterIDs(ctx, newCluster.Cluster)).To(And(HaveEach(plan.ClusterID), Not(ContainElement(old.ID()))))

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeNumerically(">=", 100), "the writes after the snapshot should be lost")
		},
		Entry("1 member", Label("size:1", "full"), 1),
		Entry("3 members", Label("size:3", "short"), 3),
	)

	It("one member is restored, the others are added to it, and all of them hold every write up to the restore point",
		Label("issue:etcd#6361", "via:seed", "size:3"), func(ctx SpecContext) {
			d := openDrill(ctx, withDisaster("all-wiped", drill.Spec{
				Members: 3, Source: recovery.SavedSnapshot, Backup: drill.Before, Route: recovery.RouteSeed,
			}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("all-wiped")))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.PlanSeed(snapshot, down, identity.FreshToken()))

			By("running the recovery plan")
			newCluster := must(d.Follow(ctx, plan, old))
			Expect(newCluster.Size()).To(Equal(3))
			Expect(clusterIDs(ctx, newCluster.Cluster)).To(And(HaveEach(plan.ClusterID), Not(ContainElement(old.ID()))))

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeNumerically(">=", 100), "the writes after the snapshot should be lost")
		})
})
