package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// All members and their disks are lost. Only an earlier snapshot remains.
var _ = Describe("all wiped", Label("etcd", "disaster:all-wiped"), func() {
	DescribeTable("an earlier snapshot restores every write up to its restore point, and loses later writes",
		Label("issue:kubernetes#131115", "via:snapshot"),
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size})
			snapshot := etcd.Backup()
			etcd.Do("writes: 100")

			wipe := faults.Wipe(faults.All)
			etcd.Inject(wipe)
			Expect(etcd).To(HaveLostQuorum())
			Expect(wipe.Injury().Heal(ctx, faults.Victim{Member: etcd.Member("m1")})).To(MatchError(faults.ErrIrreversible))

			etcd.RestoreWithoutBump(snapshot)
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
			Expect(etcd.Finish().Verdict.Loss.Writes).To(BeNumerically(">=", 100), "the writes after the snapshot should be lost")
		},
		Entry("1 member", Label("size:1", "nightly"), 1),
		Entry("3 members", Label("size:3", "short", "nightly"), 3),
	)

	It("one member is restored, the others are added to it, and all of them hold every write up to the restore point",
		Label("issue:etcd#6361", "via:seed", "size:3"), func(ctx SpecContext) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3})
			etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Wipe(faults.All))
			Expect(etcd).To(HaveLostQuorum())

			etcd.Do("recover: seed")
			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
			report := etcd.Finish()
			Expect(report.Identity.NewMembers).To(HaveLen(3))
			Expect(report.Verdict.Loss.Writes).To(BeNumerically(">=", 100), "the writes after the snapshot should be lost")
		})
})
