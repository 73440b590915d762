package scenarios_test

import (
	"bytes"
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// All machines lose power at the same time, and unsynced data is lost. etcd syncs before it acknowledges a write, so no acknowledged write
// is lost. The last spec disables syncing to show that the fault does discard data.
var _ = Describe("power lost", Label("etcd", "disaster:power-lost"), func() {
	DescribeTable("the same cluster recovers with every acknowledged write",
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size, Fault: "lose-power"})

			etcd.Inject(faults.LosePower(faults.All))
			Expect(etcd).To(HaveLostQuorum())

			etcd.Heal()
			Expect(etcd.Finish().Verdict).To(BeIntact())
		},
		Entry("1 member", Label("size:1", "nightly"), 1),
		Entry("3 members", Label("size:3", "fault:lose-power"), 3),
	)

	// This spec runs the phases, because steps end with a verification, which this member would fail.
	It("a member that does not sync loses all keys", Label("size:1", "nightly"), func(ctx SpecContext) {
		fault := faults.LosePower(faults.All)
		skipUnlessSupported(ctx, fault)
		d := openDrill(ctx, drill.Spec{Members: 1, Fault: fault.Name(), Lose: fault.Target()}, "--unsafe-no-fsync=true")

		By("starting the cluster")
		cluster := must(d.Start(ctx))

		By("starting the workload")
		load := must(d.StartLoad(ctx, cluster, drill.Mixed))
		Expect(load.AwaitFilled(ctx)).To(Succeed())

		By("checking that the database contains a workload key before the power loss")
		const key = "/w00/k"
		member := cluster.Members()[0]
		Expect(flushMember(ctx, member)).To(Succeed())
		Expect(databaseContains(ctx, liveDisk{Disk: member.Disk()}, key)).To(BeTrue(), "the database should contain %s", key)

		By("injecting the fault")
		must(d.Inject(ctx, cluster, fault))
		must(load.Stop(ctx))

		By("checking that the key is gone")
		Expect(databaseContains(ctx, member.Disk(), key)).To(BeFalse(), "%s should not have been synced", key)
	})
})

// databaseContains reports whether the database file on the disk contains the text.
func databaseContains(ctx context.Context, disk harness.Disk, text string) bool {
	GinkgoHelper()
	var db bytes.Buffer
	Expect(disk.Fetch(ctx, "member/snap/db", &db)).To(Succeed())
	return bytes.Contains(db.Bytes(), []byte(text))
}
