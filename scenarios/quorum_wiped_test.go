package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A bare majority of the members is lost permanently, including their disks.
var _ = Describe("quorum wiped", Label("etcd", "disaster:quorum-wiped"), func() {
	DescribeTable("a snapshot saved from a survivor restores every write up to its restore point", Label("via:snapshot"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, withDisaster("quorum-wiped", drill.Spec{
				Members: size, Source: recovery.SavedSnapshot, Backup: drill.After,
			}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("quorum-wiped")))
			Expect(outage).To(HaveLostQuorum())
			Expect(outage.Traits().Destroys).To(BeTrue(), "the fault should destroy the disks")

			By("saving a snapshot from a survivor")
			snapshot := must(d.BackupFromSurvivor(ctx, outage))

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
		},
		Entry("3 members lose 2", Label("size:3", "short", "kube", "fault:wipe"), 3),
		Entry("5 members lose 3", Label("size:5", "full"), 5),
		Entry("7 members lose 4", Label("size:7", "full"), 7),
	)

	DescribeTable("the database of a stopped survivor restores every write up to its restore point", Label("via:db"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, withDisaster("quorum-wiped", drill.Spec{
				Members: size, Source: recovery.DBCopy, Backup: drill.After,
			}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("quorum-wiped")))
			Expect(outage).To(HaveLostQuorum())
			Expect(outage.Traits().Destroys).To(BeTrue(), "the fault should destroy the disks")

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("copying a member's database")
			database := must(d.CopyDB(ctx, down, outage))
			Expect(outage.Survivors).To(ContainElement(database.Member), "only survivors should have a database")

			By("planning the recovery")
			plan := must(d.Plan(database, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(clusterIDs(ctx, newCluster.Cluster)).To(And(HaveEach(plan.ClusterID), Not(ContainElement(old.ID()))))

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: database, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
		},
		Entry("3 members lose 2", Label("size:3", "short", "kube"), 3),
		Entry("5 members lose 3", Label("size:5", "full"), 5),
		Entry("7 members lose 4", Label("size:7", "full"), 7),
	)
})
