package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Every database is corrupt, and the last snapshot is old. The members' WALs still have the writes that came after it.
var _ = Describe("WALs replayed", Label("etcd", "disaster:databases-damaged", "via:replay", "size:3", "issue:etcd#9214"), func() {
	It("no acknowledged write is lost after a power loss", func(ctx SpecContext) {
		etcd := startWorkload(ctx, drill.Spec{Members: 3, Fault: "lose-power"})
		etcd.Do("backup: nightly")
		etcd.Do("writes: 200")

		etcd.Do("lose-power: all")
		etcd.Do("damage: all")
		etcd.Do("recover: replay")

		Expect(etcd).To(HaveIntactKeyspace())
		Expect(etcd.Finish().Scenario.Recoveries()).To(ConsistOf(HaveField("Loss.Writes", BeZero())))
	})

	It("with one WAL of three, the writes that its member has applied are recovered", Label("nightly"), func(ctx SpecContext) {
		etcd := startWorkload(ctx, drill.Spec{Members: 3})
		etcd.Do("backup: nightly")
		etcd.Do("writes: 200")

		etcd.Inject(faults.Wipe(faults.Quorum))
		Expect(etcd).To(HaveLostQuorum())
		etcd.Do("recover: replay") // fails unless it reaches the survivor's revision

		Expect(etcd).To(HaveIntactKeyspace())
	})

	// The following specs run complete drills. The first needs the workload's full rate, so that the leader's WAL has uncommitted entries,
	// and the second expects a failure.
	It("no acknowledged write is lost after a partition of the leader, with authentication and a separate WAL", Label("nightly"),
		func(ctx SpecContext) {
			skipUnlessSupported(ctx, faults.Partition(1))
			verdict := rehearseReplay(ctx, drill.Spec{Fault: "damage", During: drill.LeaderPartition, Auth: true, SeparateWAL: true})
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeZero())
		})

	It("a member that does not sync its WAL fails the rehearsal", func(ctx SpecContext) {
		verdict := rehearseReplay(ctx, drill.Spec{Fault: "lose-power", EtcdFlags: "unsafe-no-fsync=true"})
		Expect(verdict.Outcome).To(Equal(drill.Damaged))
	})
})

// rehearseReplay runs a complete drill that injects the fault into all three members, and replays their WALs.
func rehearseReplay(ctx SpecContext, spec drill.Spec) drill.Verdict {
	GinkgoHelper()
	spec.Members = 3
	spec.Lose = faults.All
	spec.Route = recovery.RouteReplay
	skipUnlessSupported(ctx, must(spec.ParseFault()))
	return runDrill(ctx, completed(spec)).Verdict
}
