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

// The nodes that host a quorum are lost. Their members are restored on the remaining nodes.
var _ = Describe("nodes that host a quorum are lost", Label(
	"etcd", "kube", "disaster:machines-lost", "fault:lose-node", "via:snapshot", "size:3",
), func() {
	It("a snapshot saved from the survivor restores every write up to its restore point", Serial, func(ctx SpecContext) {
		fault := faults.LoseNode(faults.Quorum)
		skipUnlessSupported(ctx, fault)
		d := openDrill(ctx, drill.Spec{
			Members: 3, Fault: "lose-node", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After,
		})

		By("starting the cluster")
		old := must(d.Start(ctx))

		By("starting the workload")
		load := must(d.StartLoad(ctx, old, drill.Mixed))
		Expect(load.AwaitFilled(ctx)).To(Succeed())

		By("injecting the fault")
		outage := must(d.Inject(ctx, old, fault))
		Expect(outage).To(HaveLostQuorum())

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
	})
})
