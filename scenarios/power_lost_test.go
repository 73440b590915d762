package scenarios_test

import (
	"bytes"
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness"
)

// All machines lose power at the same time, and unsynced data is lost. etcd syncs before it acknowledges a write, so no acknowledged write
// is lost. The last spec disables syncing to show that the fault does discard data.
var _ = Describe("power lost", Label("etcd", "disaster:power-lost", needsFaultyDisks), func() {
	DescribeTable("the same cluster recovers with every acknowledged write",
		func(ctx SpecContext, size int) {
			d := openDrill(ctx, powerLoss(ctx, size))

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, faultOf("power-lost")))
			Expect(outage).To(HaveLostQuorum())
			written := must(load.Stop(ctx))

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())

			By("verifying the data")
			Expect(must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))).To(BeIntact())
		},
		Entry("1 member", Label("size:1", "full"), 1),
		Entry("3 members", Label("size:3", "fault:lose-power"), 3),
	)

	It("a member that does not sync loses all keys", Label("size:1"), func(ctx SpecContext) {
		d := openDrill(ctx, powerLoss(ctx, 1), "--unsafe-no-fsync=true")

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
		must(d.Inject(ctx, cluster, faultOf("power-lost")))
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

// powerLoss returns the drill spec for a power loss. It skips the test if the runtime cannot simulate one.
func powerLoss(ctx context.Context, size int) drill.Spec {
	GinkgoHelper()
	skipUnlessSupported(ctx, faultOf("power-lost"))
	return withDisaster("power-lost", drill.Spec{Members: size})
}
