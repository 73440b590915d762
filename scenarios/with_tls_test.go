package scenarios_test

import (
	"context"
	"net/url"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Peers and clients use TLS. Member and cluster IDs depend on the https URLs, and every connection needs a valid certificate.
var _ = Describe("quorum killed, TLS", Label("etcd", "disaster:quorum-killed-tls"), func() {
	DescribeTable("restored members keep their https URLs and can use the old certificates",
		func(ctx SpecContext, backUp func(*drilltest.Cluster) recovery.Source) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3, TLS: true})
			oldURLs := peerURLs(ctx, etcd.Member("m1"))

			etcd.Inject(faults.Kill(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			etcd.RestoreWithoutBump(backUp(etcd))

			Expect(etcd).To(HaveIntactKeyspace())
			Expect(peerURLs(ctx, etcd.Member("m1"))).To(And(HaveLen(3), ConsistOf(oldURLs), HaveEach(HavePrefix("https://"))))
		},
		Entry("from a snapshot", Label("via:snapshot", "size:3", "short"), (*drilltest.Cluster).Backup),
		Entry("from a db copy", Label("via:db", "size:3", "nightly"), (*drilltest.Cluster).CopyDB),
	)

	// Steps do not suffice for this spec, because they give every member a valid certificate.
	It("peers reject a member that is restored at a new address until its certificate lists that address",
		Label("via:new-address", "size:3", "nightly"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After, TLS: true,
			})
			old, snapshot := loseQuorum(ctx, d)

			By("restoring m4 at a new address, with the certificate of the member that it replaces")
			replaced := old.Layout().Seats[2]
			moved := must(harness.NewLayout(harness.StartOptions{TLS: true}.Places(old.Site()), 4, "")).Seats[3]
			Expect(d.Security().Certify(moved.Name, hostOf(replaced))).To(Succeed())
			plan := must(recovery.NewPlan(snapshot, old.Layout(), identity.FreshToken(),
				recovery.WithSeats(append(slices.Clone(old.Layout().Seats[:2]), moved)...)))

			By("restoring the cluster")
			restored := must(d.Rebuild(ctx, plan))
			clusterSpec := harness.ClusterSpec{
				Layout: plan.Layout, Disks: restored.Disks, Generation: restored.Generation, Security: d.Security(),
				Etcd: old.Members()[0].Etcd(),
			}
			newCluster := must(harness.Prepare(ctx, old.Site(), clusterSpec))
			Expect(newCluster.Start(ctx)).To(Succeed())
			peers := newCluster.Members()[:2]
			newcomer := newCluster.Members()[2]
			for _, m := range peers {
				Expect(m.AwaitReady(ctx, newCluster.ID(), timeout)).To(Succeed(), "two of three members should form a quorum")
				Eventually(ctx, func() (string, error) { return m.Said(ctx, "x509: certificate is valid for "+hostOf(replaced)) }).ShouldNot(BeEmpty())
			}
			Expect(newcomer.AwaitReady(ctx, newCluster.ID(), 3*time.Second)).NotTo(Succeed(),
				"the drill's client should also reject the certificate")
			const electedLeader = "elected leader" // raft, node.go
			Expect(must(newcomer.Said(ctx, electedLeader))).To(BeEmpty())
			Expect(must(peers[0].Said(ctx, electedLeader))).NotTo(BeEmpty())

			By("restarting m4 with a certificate for its new address")
			must(newcomer.Stop(ctx, timeout))
			Expect(d.Security().Certify(moved.Name, moved.Name, hostOf(moved), "127.0.0.1")).To(Succeed())
			clusterSpec.Generation = manualGeneration
			clusterSpec.Disks = nil
			clusterSpec.Kept = must(newCluster.Keep(moved.Name))
			clusterSpec.Layout.Seats = []harness.Seat{moved}
			restarted := must(harness.Prepare(ctx, old.Site(), clusterSpec))
			Expect(restarted.Start(ctx)).To(Succeed())
			Expect(restarted.AwaitReady(ctx, timeout)).To(Succeed())
			reference := must(drill.LineageOf(ctx, peers[0]))
			Expect(reference.Revision).To(Equal(snapshot.RestorePoint))
			Expect(reference.Continues(ctx, restarted.Members()[0])).To(Succeed())
		})
})

func hostOf(seat harness.Seat) string {
	GinkgoHelper()
	return must(url.Parse(seat.PeerURL)).Hostname()
}

// loseQuorum starts a cluster under load, kills a majority, saves the survivor's snapshot and stops the survivor.
func loseQuorum(ctx context.Context, d *drill.Drill) (*harness.Cluster, recovery.Source) {
	GinkgoHelper()
	By("starting the cluster")
	cluster := must(d.Start(ctx))

	By("starting the workload")
	load := must(d.StartLoad(ctx, cluster, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("injecting the fault")
	outage := must(d.Inject(ctx, cluster, faults.Kill(faults.Quorum)))
	Expect(outage).To(HaveLostQuorum())

	By("saving a snapshot from the survivor, and stopping it")
	snapshot := must(d.BackupFromSurvivor(ctx, outage))
	must(load.Stop(ctx))
	must(d.StopAll(ctx, outage))
	return cluster, snapshot
}

func peerURLs(ctx context.Context, m *harness.Member) (urls []string) {
	GinkgoHelper()
	for _, member := range membership(ctx, m) {
		urls = append(urls, member.PeerURLs...)
	}
	return urls
}
