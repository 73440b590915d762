package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// All members are shut down gracefully and never restarted. Each member has flushed every write that it applied.
var _ = Describe("all stopped", Label("etcd", "disaster:all-stopped"), func() {
	It("the database of a gracefully stopped member contains every write that it applied", Label("via:db", "size:3"),
		func(ctx SpecContext) {
			d := openDrill(ctx, withDisaster("all-stopped", drill.Spec{Members: 3, Source: recovery.DBCopy, Backup: drill.After}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			written := must(load.Stop(ctx)) // an in-flight read would delay the shutdown by seconds
			Expect(awaitApplied(ctx, old)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("all-stopped")))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the remaining members")
			down := must(d.StopAll(ctx, outage))

			By("copying a member's database")
			database := must(d.CopyDB(ctx, down, outage))

			By("planning the recovery")
			plan := must(d.Plan(database, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: database, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeZero())
		})
})
