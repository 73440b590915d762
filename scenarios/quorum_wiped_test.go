package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// A bare majority of the members is lost permanently, including their disks.
var _ = Describe("quorum wiped", Label("etcd", "disaster:quorum-wiped"), func() {
	DescribeTable("a snapshot saved from a survivor restores every write up to its restore point", Label("via:snapshot"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})

			etcd.Inject(faults.Wipe(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			Expect(etcd.Outage().Traits().Destroys).To(BeTrue(), "the fault should destroy the disks")

			etcd.RestoreWithoutBump(etcd.Backup())
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
		},
		Entry("3 members lose 2", Label("size:3", "short", "kube", "fault:wipe", "containers"), 3),
		Entry("5 members lose 3", Label("size:5", "nightly"), 5),
	)

	DescribeTable("the database of a stopped survivor restores every write up to its restore point", Label("via:db"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})

			etcd.Inject(faults.Wipe(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			Expect(etcd.Outage().Traits().Destroys).To(BeTrue(), "the fault should destroy the disks")

			survivors := etcd.Outage().Survivors
			database := etcd.CopyDB()
			Expect(survivors).To(ContainElement(database.Member), "only survivors should have a database")

			etcd.RestoreWithoutBump(database)
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
		},
		Entry("3 members lose 2", Label("size:3", "short", "kube", "nightly"), 3),
		Entry("5 members lose 3", Label("size:5", "nightly"), 5),
	)
})
