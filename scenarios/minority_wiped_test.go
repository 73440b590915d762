package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The largest possible minority permanently loses its disks. These members cannot rejoin with their old IDs and are removed and replaced.
var _ = Describe("loss of a minority of disks", Label("etcd", "disaster:tolerable-wiped"), func() {
	DescribeTable("the lost members are replaced while writes continue, and no acknowledged write is lost", Label("via:replace"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})

			etcd.Inject(faults.Wipe(faults.Minority))
			Expect(etcd).To(HaveKeptQuorum())

			etcd.Do("recover: replace")
			etcd.Do("writes: 100")
			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Verdict.Loss.Writes).To(BeZero())
			Expect(report.Identity.NewCluster).To(Equal(report.Identity.OldCluster))
			Expect(report.Identity.NewMembers).To(HaveLen(size))
		},
		Entry("3 members lose 1", Label("size:3", "short"), 3),
		Entry("5 members lose 2", Label("size:5", "nightly"), 5),
	)
})
