package scenarios_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// One of two survivors was frozen for a while and resumes after the quorum is lost, so it cannot catch up. It still saves a snapshot
// without an error.
var _ = Describe("quorum killed, one survivor lagging", Label("etcd", "disaster:quorum-killed-beside-a-laggard"), func() {
	It("the lagging survivor has an older snapshot, so the other survivor is chosen",
		Label("via:best-snapshot", "size:5", "issue:etcd#17638"), func(ctx SpecContext) {
			skipUnlessSupported(ctx, faults.Pause(faults.Leader))
			d := openDrill(ctx, drill.Spec{Members: 5, Fault: "kill", Lose: faults.Quorum})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.Count(1)))) // the first of three members to be killed
			followers := followersOf(ctx, survivorsOf(old, outage))
			laggard := followers[0]
			fresh := followers[1]

			By("freezing one follower and killing the other members")
			Expect(laggard.Signal(ctx, harness.Freeze)).To(Succeed())
			acknowledged := putLarge(ctx, fresh, 24) // more than fits in the laggard's connection buffers
			Expect(fresh.AwaitKey(ctx, "large/23", acknowledged, timeout)).To(Succeed())
			for _, m := range survivorsOf(old, outage) {
				if m != laggard && m != fresh {
					must(m.Kill(ctx))
				}
			}
			Eventually(ctx, func() identity.MemberID { return leaderOf(ctx, fresh) }).Should(BeZero(), "no leader may update the laggard")
			Expect(laggard.Signal(ctx, harness.Thaw)).To(Succeed())
			outage.Survivors = []string{laggard.Name(), fresh.Name()}

			var found []recovery.Source
			for _, m := range []*harness.Member{laggard, fresh} {
				found = append(found, must(offline.Check(ctx, worker(), recovery.SavedSnapshot, saveFrom(ctx, m))))
			}

			By("saving a snapshot from a survivor")
			Expect(must(d.BackupFromSurvivor(ctx, outage))).To(And(HaveField("Member", fresh.Name()), HaveField("RestorePoint", acknowledged)))
			Expect(found[0].RestorePoint).To(BeNumerically("<", acknowledged), "the frozen member should lag")
			Expect(slices.MinFunc(found, recovery.Better)).To(HaveField("RestorePoint", acknowledged))
		})
})

// survivorsOf returns the members that the outage did not affect.
func survivorsOf(cluster *harness.Cluster, outage *drill.Outage) (survivors []*harness.Member) {
	GinkgoHelper()
	for _, name := range outage.Survivors {
		survivors = append(survivors, must(cluster.Member(name)))
	}
	return survivors
}

// followersOf returns the given members except the leader.
func followersOf(ctx context.Context, members []*harness.Member) []*harness.Member {
	GinkgoHelper()
	var followers []*harness.Member
	for _, m := range members {
		probe := must(m.Probe(ctx))
		health, err := probe.Health(ctx)
		probe.Close()
		if must(health, err).Leader != m.ID() {
			followers = append(followers, m)
		}
	}
	return followers
}

// putLarge writes n values of 1 MiB through this member and returns the last revision.
func putLarge(ctx context.Context, m *harness.Member, n int) int64 {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	var revision int64
	for i := range n {
		revision = must(client.Put(ctx, fmt.Sprintf("large/%d", i), strings.Repeat("x", 1<<20))).Header.Revision
	}
	return revision
}

// saveFrom saves a snapshot from this member and returns its path.
func saveFrom(ctx context.Context, m *harness.Member) string {
	GinkgoHelper()
	probe := must(m.Probe(ctx))
	defer probe.Close()
	path := filepath.Join(GinkgoT().TempDir(), m.Name()+".db")
	Expect(fetch.Save(ctx, probe.Client(), path)).To(Succeed())
	return path
}
