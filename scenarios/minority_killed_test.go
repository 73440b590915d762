package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The largest possible minority is killed. etcd tolerates this without a restore.
var _ = Describe("loss of a minority", Label("etcd", "disaster:tolerable-loss"), func() {
	DescribeTable("the quorum is kept, writes continue, and no acknowledged write is lost", Label("via:no-restore"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})

			etcd.Inject(faults.Kill(faults.Minority))
			Expect(etcd).To(HaveKeptQuorum())
			etcd.Do("writes: 200")

			etcd.Heal()
			etcd.Do("writes: 100")
			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Verdict.Loss.Writes).To(BeZero())
			Expect(report.Identity.NewCluster).To(Equal(report.Identity.OldCluster))
		},
		Entry("3 members lose 1", Label("size:3", "short", "nightly"), 3),
		Entry("5 members lose 2", Label("size:5", "nightly"), 5),
		Entry("7 members lose 3", Label("size:7", "nightly"), 7),
	)
})
