package scenarios_test

import (
	"context"
	"net/url"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Peers and clients use TLS. Member and cluster IDs depend on the https URLs, and every connection needs a valid certificate.
var _ = Describe("quorum killed, TLS", Label("etcd", "disaster:quorum-killed-tls"), func() {
	DescribeTable("restored members keep their https URLs and can use the old certificates",
		func(ctx SpecContext, source recovery.Kind) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: source, Backup: drill.After, TLS: true,
			})
			old, load, outage := loseQuorum(ctx, d)
			evidence := backUpAfterOutage(ctx, d, load, outage, source)

			By("planning the recovery")
			evidence.Plan = must(d.Plan(evidence.Source, evidence.Down, identity.FreshToken()))

			By("restoring the cluster")
			evidence.Restored = must(d.Restore(ctx, evidence.Plan))

			By("verifying the data")
			Expect(must(d.Verify(ctx, evidence))).To(BeIntact())
			Expect(peerURLs(ctx, evidence.Restored.Members()[0])).To(And(
				ConsistOf(old.Layout().Seats[0].PeerURL, old.Layout().Seats[1].PeerURL, old.Layout().Seats[2].PeerURL),
				HaveEach(HavePrefix("https://")),
			))
		},
		Entry("from a snapshot", Label("via:snapshot", "size:3", "short"), recovery.SavedSnapshot),
		Entry("from a db copy", Label("via:db", "size:3", "full"), recovery.DBCopy),
	)

	It("peers reject a member that is restored at a new address until its certificate lists that address", Label("via:new-address", "size:3"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After, TLS: true,
			})
			old, load, outage := loseQuorum(ctx, d)
			evidence := backUpAfterOutage(ctx, d, load, outage, recovery.SavedSnapshot)

			By("restoring m4 at a new address, with the certificate of the member that it replaces")
			replaced := old.Layout().Seats[2]
			moved := must(harness.NewLayout(harness.StartOptions{TLS: true}.Places(old.Site()), 4, "")).Seats[3]
			Expect(d.Security().Certify(moved.Name, hostOf(replaced))).To(Succeed())
			plan := must(recovery.NewPlan(evidence.Source, old.Layout(), identity.FreshToken(),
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
			Expect(reference.Revision).To(Equal(evidence.Source.RestorePoint))
			Expect(reference.Continues(ctx, restarted.Members()[0])).To(Succeed())
		})
})

func hostOf(seat harness.Seat) string {
	GinkgoHelper()
	return must(url.Parse(seat.PeerURL)).Hostname()
}

// loseQuorum starts a cluster under load, kills a majority, and checks that the quorum is lost.
func loseQuorum(ctx context.Context, d *drill.Drill) (*harness.Cluster, *drill.Load, *drill.Outage) {
	GinkgoHelper()
	By("starting the cluster")
	cluster := must(d.Start(ctx))

	By("starting the workload")
	load := must(d.StartLoad(ctx, cluster, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("injecting the fault")
	outage := must(d.Inject(ctx, cluster, faults.Kill(faults.Quorum)))
	Expect(outage).To(HaveLostQuorum())
	return cluster, load, outage
}

func peerURLs(ctx context.Context, m *harness.Member) []string {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	var urls []string
	for _, member := range must(client.MemberList(ctx)).Members {
		urls = append(urls, member.PeerURLs...)
	}
	return urls
}
