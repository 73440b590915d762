package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The quorum is lost temporarily and returns with its disks. Restoring a backup in this situation would discard writes.
var _ = Describe("transient loss", Label("etcd", "disaster:transient-loss"), func() {
	DescribeTable("the same cluster recovers and loses nothing",
		func(ctx SpecContext, fault faults.Fault) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3, Fault: fault.Name(), Lose: fault.Target()})

			etcd.Inject(fault)
			Expect(etcd).To(HaveLostQuorum())

			etcd.Heal()
			etcd.Do("writes: 100")
			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Verdict.Loss.Writes).To(BeZero())
			Expect(report.Identity.NewCluster).To(Equal(report.Identity.OldCluster))
			Expect(report.Verdict.Tally.Unknown).To(BeNumerically(">", 0), "the fault should interrupt in-flight requests")
		},
		Entry("2 of 3 members stopped and restarted", Label("size:3", "short", "via:restart", "fault:stop"),
			faults.Stop(faults.Quorum)),
		Entry("2 of 3 members frozen and thawed", Label("size:3", "short", "via:thaw", "fault:pause", "containers"),
			faults.Pause(faults.Quorum)),
		Entry("2 of 3 members disconnected and reconnected", Label("size:3", "short", "via:rejoin", "fault:isolate", "containers"),
			faults.Isolate(faults.Quorum)),
		Entry("2 of 3 members killed one by one and restarted", Label("size:3", "via:restart", "fault:roll"), faults.Roll(faults.Quorum)),
	)
})
