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

// Clients are watching when all members are killed, and they reconnect when the restored cluster appears at the same addresses. They have
// seen writes that the backup does not contain. These specs run the phases, because no step keeps clients watching through a restore.
var _ = Describe("all killed, with active watches", Label("etcd", "disaster:all-killed-watched", "size:3"), func() {
	DescribeTable("clients that watch through the disaster",
		func(ctx SpecContext, spec drill.Spec, expect func(drill.Verdict, *drill.Watching)) {
			spec.Members = 3
			spec.Fault = "kill"
			spec.Lose = faults.All
			spec.Source = recovery.SavedSnapshot
			spec.Backup = drill.Before
			d := openDrill(ctx, spec)

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("starting the watchers")
			watching := must(d.Watch(ctx, old))

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())
			Expect(awaitApplied(ctx, old)).To(Succeed()) // every member's watchers must get past the restore point

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(watching.Prove(ctx, newCluster)).To(Succeed())

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster, Watching: watching,
			}))
			expect(verdict, watching)
		},
		Entry("miss events without a bump, with no error, until the restored cluster passes their last revision",
			Label("via:snapshot", "short", "issue:etcd#16028", "issue:etcd#14303", "issue:kubernetes#107457", "nightly"),
			drill.Spec{}, expectMissedEvents),
		Entry("miss events without a bump, on etcd 3.6", Label("via:snapshot", "version:3.6", "nightly"),
			drill.Spec{}, expectMissedEvents),
		Entry("miss events without a bump, on etcd 3.5", Label("via:snapshot", "version:3.5", "nightly"),
			drill.Spec{}, expectMissedEvents),
		Entry("are cancelled with a bump, and an informer that relists matches the store",
			Label("via:bumped-snapshot", "issue:etcd#16028", "issue:kubernetes#107457", "issue:kubernetes#118501"),
			drill.Spec{BumpRevision: sufficientBump}, expectCancelled),
		Entry("are cancelled with a bump, on etcd 3.6", Label("via:bumped-snapshot", "version:3.6", "nightly"),
			drill.Spec{BumpRevision: sufficientBump}, expectCancelled),
		Entry("are cancelled with a bump, on etcd 3.5", Label("via:bumped-snapshot", "version:3.5", "nightly"),
			drill.Spec{BumpRevision: sufficientBump}, expectCancelled),
		Entry("are not cancelled by a bump that is too small, and the verdict reports it",
			Label("via:small-bump", "nightly"), drill.Spec{BumpRevision: 1},
			func(verdict drill.Verdict, _ *drill.Watching) {
				Expect(verdict).To(BeDamaged(WithFinding(drill.Deaf, ""), WithFinding(drill.Rewound, "")))
			}),
	)
})

// sufficientBump is a revision bump that exceeds the number of writes in a drill.
const sufficientBump = 1_000_000

func expectMissedEvents(verdict drill.Verdict, watching *drill.Watching) {
	GinkgoHelper()
	Expect(verdict).To(BeIntact(), "the data should be intact although the watchers miss events")
	Expect(verdict.Notes).To(HaveLen(4), "the 3 watchers and the informer should each be reported")
	for _, seen := range watching.Seen {
		Expect(seen.Cancelled).To(BeZero(), seen.Name)
		Expect(seen.Last).To(BeNumerically(">", verdict.RestorePoint), seen.Name)
		Expect(seen.FirstHeard).To(Equal(seen.Last+1), seen.Name)
		Expect(seen.Made-seen.Heard).To(Equal(seen.Last-verdict.RestorePoint), "%s should miss all events up to its last revision", seen.Name)
		Expect(seen.Clusters).To(HaveLen(2), "%s should accept responses from both cluster IDs", seen.Name)
	}
	Expect(watching.Seen).To(ContainElement(And(HaveField("Caches", true), HaveField("Differences", BeNumerically(">", 0)))))
}

func expectCancelled(verdict drill.Verdict, watching *drill.Watching) {
	GinkgoHelper()
	Expect(verdict).To(BeIntact())
	Expect(verdict.Notes).To(BeEmpty())
	Expect(watching.Seen).To(HaveLen(4))
	Expect(watching.Seen).To(HaveEach(And(
		HaveField("Cancelled", verdict.RestorePoint+sufficientBump), HaveField("Differences", BeZero()))))
}
