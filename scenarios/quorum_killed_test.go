package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A bare majority of the members is killed at the same time. Their disks survive, and the remaining members can only serve reads.
//
// These specs test the phase API: they call each phase of a drill themselves. 00_lost_majority_test.go has the same restore as steps.
var _ = Describe("quorum killed", Label("etcd", "disaster:quorum-killed"), func() {
	// drill.Open validates the spec's fault before anything starts. The fault itself is passed to Inject.
	DescribeTable("a snapshot saved from a survivor restores every write up to its restore point",
		Label("issue:etcd#8169", "issue:etcd#11642", "issue:k3s#5693", "via:snapshot"),
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, withDisaster("quorum-killed", drill.Spec{
				Members: size, Source: recovery.SavedSnapshot, Backup: drill.After,
			}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("quorum-killed")))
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
		},
		Entry("3 members lose 2", Label("size:3", "kube", "fault:kill"), 3),
	)

	It("--force-new-cluster keeps the cluster ID, and removed members cannot return",
		Label("issue:etcd#14009", "issue:k3s#11992", "via:force-new-cluster", "size:3"), func(ctx SpecContext) {
			d := openDrill(ctx, withDisaster("quorum-killed", drill.Spec{Members: 3, Route: recovery.RouteForce}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("quorum-killed")))
			Expect(outage).To(HaveLostQuorum())
			survivor := must(d.BestSurvivor(ctx, outage))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.PlanForce(down, survivor.Name()))

			By("running the recovery plan")
			newCluster := must(d.Follow(ctx, plan, old))
			Expect(clusterIDs(ctx, newCluster.Cluster)).To(HaveEach(old.ID()))
			Expect(must(newCluster.Member(survivor.Name())).ID()).To(Equal(survivor.ID()))
			for _, name := range outage.Victims {
				Expect(must(newCluster.Member(name)).ID()).NotTo(Equal(must(old.Member(name)).ID()), "%s should have a new ID", name)
			}

			By("verifying the data")
			evidence := drill.Recovery{Ledger: written, Outage: outage, Down: down, Plan: plan, Restored: newCluster}
			verdict := must(d.VerifyHealed(ctx, evidence.Healed()))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Claims).To(ContainElement(And(HaveField("Name", "fence"), HaveField("State", "proved"))))
		})
})
