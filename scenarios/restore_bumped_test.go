package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// A restore moves the revision backwards, which clients that have seen later revisions do not notice. With a bump, the restored cluster
// starts above those revisions and marks the skipped range as compacted.
var _ = Describe("all killed, revision bumped", Label("etcd", "disaster:all-killed-bumped"), func() {
	DescribeTable("the restored cluster starts above the revisions that clients saw, rejects older revisions, and has the same keys",
		Label("issue:etcd#16028", "issue:kubernetes#118501"),
		func(ctx SpecContext, size int) {
			const bump = 1_000_000_000
			etcd := startWorkload(ctx, drill.Spec{Members: size, BumpRevision: bump})
			snapshot := etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))

			etcd.Restore(snapshot)
			Expect(etcd).To(HaveIntactKeyspace())
			firstWrite := canaryRevision(ctx, etcd.Member("m1"))
			verdict := etcd.Finish().Verdict
			Expect(firstWrite).To(Equal(verdict.RestorePoint + bump + 1))
			Expect(verdict.Loss.Writes).To(BeNumerically(">=", 100), "clients should have seen revisions beyond the backup")
			Expect(verdict.Claims).To(ContainElement(And(
				HaveField("Name", "bump"), HaveField("State", "proved"), HaveField("Text", ContainSubstring("reject reads")),
			)))
		},
		Entry("3 members from a snapshot", Label("via:snapshot", "size:3", "short", "nightly"), 3),
		Entry("1 member from a snapshot", Label("via:snapshot", "size:1", "nightly"), 1),
		Entry("1 member of etcd 3.5", Label("via:snapshot", "size:1", "version:3.5", "nightly"), 1),
		Entry("1 member of etcd 3.6", Label("via:snapshot", "size:1", "version:3.6", "nightly"), 1),
	)

	// These steps run as a scenario file, because Restore would fail the spec.
	It("a bump that is smaller than the revisions that clients saw is detected", Label("via:small-bump", "size:1"),
		func(ctx SpecContext) {
			const steps = `steps:
- backup: nightly
- writes: 100
- kill: all
- restore: {name: nightly, bump: 1}`
			verdict := runDrill(ctx, completed(withFault(drill.Spec{Members: 1, Lose: faults.Quorum, Scenario: steps}))).Verdict
			Expect(verdict).To(BeDamaged(WithFinding(drill.Rewound, "")))
			Expect(verdict.Findings).To(HaveLen(1), "there should be no other finding")
			Expect(verdict.Claims).To(ContainElement(And(HaveField("Name", "members"), HaveField("State", "proved"))))
		})
})

// canaryRevision returns the revision of the write with which etcd-drill has seen that the recovered cluster accepts writes.
func canaryRevision(ctx context.Context, m *harness.Member) int64 {
	GinkgoHelper()
	probe := must(m.Probe(ctx))
	defer probe.Close()
	canaries := must(probe.Client().Get(ctx, "etcd-drill/canary/", clientv3.WithPrefix())).Kvs
	Expect(canaries).To(HaveLen(1))
	return canaries[0].CreateRevision
}
