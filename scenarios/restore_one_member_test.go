package scenarios_test

import (
	"context"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// One member loses its disk, and an operator restores only that member from a snapshot while the cluster keeps running.
//
// Steps do not suffice, because their restore replaces the whole cluster.
var _ = Describe("one member restored into a running cluster",
	Label("etcd", "issue:etcd#9096", "issue:etcd#20269", "disaster:one-wiped"), func() {
		It("after a leader change, the member joins without an error but has different data",
			Label("via:forced-as-leader", "size:3"), func(ctx SpecContext) {
				cluster, victim, snapshot := wipeOneMember(ctx, true)

				By("restoring a single member")
				restoreMember(ctx, cluster.Site(), victim, cluster.Layout(), snapshot.Path)
				Expect(victim.Start(ctx)).To(Succeed())
				Expect(victim.AwaitReady(ctx, cluster.ID(), timeout)).To(Succeed(), "etcd should report the member as healthy")
				reference := must(drill.LineageOf(ctx, others(cluster, victim)[0]))
				Expect(reference.Continues(ctx, others(cluster, victim)[1])).To(Succeed())
				Expect(reference.Continues(ctx, victim)).To(MatchError(drill.ErrTwoLineages))
			})

		It("with a new token, the member never joins and the other members are unaffected",
			Label("via:forced-with-a-fresh-token", "size:3", "full"), func(ctx SpecContext) {
				cluster, victim, snapshot := wipeOneMember(ctx, false)
				before := must(drill.LineageOf(ctx, others(cluster, victim)[0]))

				fresh := harness.Layout{Token: identity.FreshToken(), Seats: cluster.Layout().Seats}

				By("restoring a single member")
				restoreMember(ctx, cluster.Site(), victim, fresh, snapshot.Path)
				Expect(victim.Start(ctx)).To(Succeed())
				Expect(victim.AwaitReady(ctx, fresh.ClusterID(), 5*time.Second)).NotTo(Succeed(), "the member must not serve clients")
				Eventually(ctx, func() (string, error) { return victim.Said(ctx, "cluster ID mismatch") }).ShouldNot(BeEmpty())
				for _, m := range others(cluster, victim) {
					Expect(before.Continues(ctx, m)).To(Succeed())
				}
			})
	})

// wipeOneMember starts a three-member cluster, saves a snapshot, and wipes the leader or a follower. It returns the cluster, the wiped
// member and the snapshot.
func wipeOneMember(ctx SpecContext, leader bool) (*harness.Cluster, *harness.Member, recovery.Source) {
	GinkgoHelper()
	d := openDrill(ctx, drill.Spec{Members: 3, Fault: "wipe", Lose: faults.Minority, Route: recovery.RouteReplace})

	By("starting the cluster")
	cluster := must(d.Start(ctx))

	By("starting the workload")
	load := must(d.StartLoad(ctx, cluster, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("saving a snapshot")
	snapshot := must(d.Backup(ctx, cluster))
	Expect(load.AwaitMore(ctx, 100)).To(Succeed())
	must(load.Stop(ctx))
	victim := must(cluster.Leader(ctx, timeout))
	if !leader {
		victim = others(cluster, victim)[0]
	}

	By("wiping one member")
	must(victim.Kill(ctx))
	Expect(victim.Disk().Erase(ctx)).To(Succeed())
	for _, m := range others(cluster, victim) {
		Expect(m.AwaitReady(ctx, cluster.ID(), timeout)).To(Succeed(), "the quorum should be kept")
	}
	return cluster, victim, snapshot
}

func others(cluster *harness.Cluster, except *harness.Member) []*harness.Member {
	return slices.DeleteFunc(cluster.Members(), func(m *harness.Member) bool { return m == except })
}

// restoreMember runs etcdutl snapshot restore for a single wiped member with the given layout. etcd-drill's own plans never do this.
func restoreMember(ctx context.Context, site harness.Site, m *harness.Member, layout harness.Layout, backup string) {
	GinkgoHelper()
	place := must(site.Place(m.Name()))
	Expect(m.Disk().Run(ctx, harness.Command{
		Program: "etcdutl", Etcd: m.Etcd(), Input: backup, Output: GinkgoWriter,
		Args: func(input string) []string {
			return []string{
				"snapshot", "restore", input, "--data-dir", place.DataDir, "--name", m.Name(),
				"--initial-cluster", layout.InitialCluster(), "--initial-cluster-token", string(layout.Token),
				"--initial-advertise-peer-urls", m.Seat().PeerURL, "--skip-hash-check", // a copied database has no hash
			}
		},
	})).To(Succeed())
}
