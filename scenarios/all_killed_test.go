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

// All members are killed at the same time. Their disks survive, but no member is left to save a snapshot from.
var _ = Describe("all killed", Label("etcd", "disaster:all-killed"), func() {
	DescribeTable("an earlier snapshot restores every write up to its restore point, and loses later writes",
		Label("via:snapshot"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})
			snapshot := etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			Expect(etcd).To(HaveLostQuorum())

			etcd.RestoreWithoutBump(snapshot)
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
			Expect(etcd.Finish().Verdict.Loss.Writes).To(BeNumerically(">=", 100), "the writes after the snapshot should be lost")
		},
		Entry("1 member", Label("size:1", "nightly"), 1),
		Entry("3 members", Label("size:3", "short", "via:snapshot-before"), 3),
		Entry("5 members", Label("size:5", "nightly"), 5),
	)

	// This table runs the phases, because the steps' workload revokes leases, which makes etcd flush its database.
	DescribeTable("a killed member's database restores every write up to its restore point, and loses unflushed writes",
		Label("issue:etcd#10119", "via:db"),
		func(ctx SpecContext, size int) {
			// etcd flushes every 100 ms. A kill right after a flush would lose nothing, so this cluster flushes only on request and then
			// continues to accept writes.
			d := openDrill(ctx, withDisaster("all-killed", drill.Spec{
				Members: size, Source: recovery.DBCopy, Backup: drill.After,
			}), "--backend-batch-interval=1h", "--backend-batch-limit=1000000")

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Puts))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			Expect(flush(ctx, old)).To(Succeed())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("all-killed")))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("copying a member's database")
			database := must(d.CopyDB(ctx, down, outage))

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
			Expect(verdict.Loss.Writes).To(BeNumerically(">", 0), "the unflushed writes should be lost")
		},
		Entry("3 members", Label("size:3", "short"), 3),
		Entry("5 members", Label("size:5", "nightly"), 5),
		Entry("3 members of etcd 3.6", Label("size:3", "version:3.6", "nightly"), 3),
		Entry("3 members of etcd 3.5", Label("size:3", "version:3.5", "nightly"), 3),
	)

	It("a restart from the write-ahead logs loses nothing", Label("via:restart", "size:3", "nightly"), func(ctx SpecContext) {
		etcd := startWorkload(ctx, drill.Spec{Members: 3})

		etcd.Inject(faults.Kill(faults.All))
		Expect(etcd).To(HaveLostQuorum())

		etcd.Do("recover: restart")
		report := etcd.Finish()
		Expect(report.Verdict).To(BeIntact())
		Expect(report.Verdict.Loss.Writes).To(BeZero())
		Expect(report.Identity.NewCluster).To(Equal(report.Identity.OldCluster))
	})
})
