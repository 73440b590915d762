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

// The zone that hosts the quorum is cut off from the network. Its members keep running, and the remaining members can only serve reads.
var _ = Describe("quorum isolated", Label("etcd", "disaster:quorum-isolated"), func() {
	It("a snapshot saved from a survivor restores every write up to its restore point", Label("via:snapshot", "size:3", "short", "kube"),
		func(ctx SpecContext) {
			isolate := faults.Isolate(faults.Quorum)
			skipUnlessSupported(ctx, isolate)
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: isolate.Name(), Lose: isolate.Target(), Source: recovery.SavedSnapshot, Backup: drill.After,
			})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, isolate))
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

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
		})
})
