package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	gs "github.com/onsi/gomega/gstruct"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A restore moves the revision backwards, which clients that have seen later revisions do not notice. With a bump, the restored cluster
// starts above those revisions and marks the skipped range as compacted.
var _ = Describe("all killed, revision bumped", Label("etcd", "disaster:all-killed-bumped"), func() {
	DescribeTable("the restored cluster starts above the revisions that clients saw, rejects older revisions, and has the same keys",
		Label("issue:etcd#16028", "issue:kubernetes#118501"),
		func(ctx SpecContext, spec drill.Spec) {
			spec.Fault = "kill"
			spec.Lose = faults.All
			spec.BumpRevision = 1_000_000_000
			verdict, plan, newCluster := restoreWithBump(ctx, spec)

			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeNumerically(">=", 100), "clients should have seen revisions beyond the backup")
			Expect(newCluster.Canary.Revision).To(Equal(plan.Revision()+1), "the canary should be the first write")
			Expect(plan.Revision()).To(Equal(verdict.RestorePoint + 1_000_000_000))
			Expect(verdict.Claims).To(ContainElement(And(
				HaveField("Name", "bump"), HaveField("State", "proved"), HaveField("Text", ContainSubstring("reject reads")),
			)))
		},
		Entry("3 members from a snapshot", Label("via:snapshot", "size:3", "short"),
			drill.Spec{Members: 3, Source: recovery.SavedSnapshot, Backup: drill.Before}),
		Entry("1 member from a snapshot", Label("via:snapshot", "size:1", "full"),
			drill.Spec{Members: 1, Source: recovery.SavedSnapshot, Backup: drill.Before}),
		Entry("1 member of etcd 3.5", Label("via:snapshot", "size:1", "version:3.5"),
			drill.Spec{Members: 1, Source: recovery.SavedSnapshot, Backup: drill.Before}),
		Entry("1 member of etcd 3.6", Label("via:snapshot", "size:1", "version:3.6"),
			drill.Spec{Members: 1, Source: recovery.SavedSnapshot, Backup: drill.Before}),
	)

	It("a bump that is smaller than the revisions that clients saw is detected", Label("via:small-bump", "size:1"),
		func(ctx SpecContext) {
			verdict, _, _ := restoreWithBump(ctx, drill.Spec{
				Members: 1, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
				BumpRevision: 1,
			})
			Expect(verdict).To(BeDamaged(WithFinding(drill.Rewound, "")))
			Expect(verdict.Findings).To(HaveLen(1), "there should be no other finding")
			Expect(verdict.Claims).To(ContainElement(gs.MatchFields(gs.IgnoreExtras, gs.Fields{
				"Name": Equal("members"), "State": Equal("proved"),
			})))
		})
})

// restoreWithBump kills all members and restores them from a snapshot with the spec's revision bump.
func restoreWithBump(ctx SpecContext, spec drill.Spec) (drill.Verdict, recovery.Plan, *drill.RestoredCluster) {
	GinkgoHelper()
	d := openDrill(ctx, spec)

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

	By("stopping the workload and the remaining members")
	written := must(load.Stop(ctx))
	down := must(d.StopAll(ctx, outage))

	By("planning the recovery")
	plan := must(d.Plan(snapshot, down, identity.FreshToken()))

	By("restoring the cluster")
	newCluster := must(d.Restore(ctx, plan))

	By("verifying the data")
	return must(d.Verify(ctx, drill.Recovery{
		Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
	})), plan, newCluster
}
