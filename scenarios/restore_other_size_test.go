package scenarios_test

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The restored cluster can have fewer or more members than the lost cluster.
var _ = Describe("a different cluster size", Label("etcd", "disaster:back-in-another-size"), func() {
	DescribeTable("a snapshot restores any number of members, each with every write up to its restore point",
		Label("via:snapshot"),
		func(ctx SpecContext, from, to int) {
			etcd := startCluster(ctx, from)
			etcd.StartWorkload()
			etcd.Do("backup: nightly")
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			Expect(etcd).To(HaveLostQuorum())
			etcd.Do(fmt.Sprintf("restore: {name: nightly, members: %d}", to))

			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Identity.NewMembers).To(HaveLen(to))
			Expect(report.Identity.NewCluster).To(And(Equal(report.Identity.PlannedCluster), Not(Equal(report.Identity.OldCluster))))
		},
		Entry("3 members restored as 1", Label("size:3-to-1", "nightly"), 3, 1),
		Entry("1 member restored as 3", Label("size:1-to-3", "nightly"), 1, 3),
		Entry("3 members restored as 5", Label("size:3-to-5", "nightly"), 3, 5),
		Entry("5 members restored as 3", Label("size:5-to-3", "nightly"), 5, 3),
	)
})
