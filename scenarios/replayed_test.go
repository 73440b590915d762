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
var _ = Describe("WALs replayed", Label("etcd", "disaster:databases-damaged", "via:replay", "size:3"), func() {
	DescribeTable("no acknowledged write is lost",
		func(ctx SpecContext, spec drill.Spec) {
			Expect(rehearseReplay(ctx, spec).Loss.Writes).To(BeZero())
		},
		Entry("after a partition of the leader, with authentication and a separate WAL", Label("containers"),
			drill.Spec{Fault: "damage", Lose: faults.All, During: drill.LeaderPartition, Auth: true, SeparateWAL: true}),
		Entry("after a power loss", Label(needsFaultyDisks), drill.Spec{Fault: "lose-power,damage", Lose: faults.All}),
	)

	It("with one WAL of three, the writes that its member has applied are recovered", func(ctx SpecContext) {
		rehearseReplay(ctx, drill.Spec{Fault: "wipe", Lose: faults.Quorum})
	})

	It("a member that does not sync its WAL fails the rehearsal", Label(needsFaultyDisks), func(ctx SpecContext) {
		report := replayRehearsal(ctx, drill.Spec{Fault: "lose-power", Lose: faults.All, EtcdFlags: "unsafe-no-fsync=true"})
		Expect(report.Verdict.Outcome).To(Equal(drill.Damaged))
	})
})

// rehearseReplay expects a rehearsal with a replay to pass.
func rehearseReplay(ctx SpecContext, spec drill.Spec) drill.Verdict {
	GinkgoHelper()
	report := replayRehearsal(ctx, spec)
	Expect(report.Verdict).To(BeIntact())
	return report.Verdict
}

func replayRehearsal(ctx SpecContext, spec drill.Spec) drill.Report {
	GinkgoHelper()
	skipUnlessSupported(ctx, must(spec.ParseFault()))
	if spec.During == drill.LeaderPartition {
		skipUnlessSupported(ctx, faults.Partition(1))
	}
	spec.Members = 3
	spec.Route = recovery.RouteReplay
	return runDrill(ctx, completed(spec))
}
