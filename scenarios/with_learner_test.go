package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// All members are killed while one of them is a learner, and the only snapshot was saved from that learner.
//
// Steps do not suffice, because they promote every learner that they start.
var _ = Describe("all killed, including a learner", Label("etcd", "disaster:all-killed-learner"), func() {
	It("a learner's snapshot restores every write, all restored members vote, and a new learner can join and be promoted",
		Label("via:snapshot", "size:3", "issue:etcd#19557", "issue:etcd#20793", "nightly"), func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 2, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			})

			By("starting the cluster")
			voters := must(d.Start(ctx))

			By("adding a learner")
			old := must(d.AddLearner(ctx, voters, "m3"))
			Expect(learners(ctx, old)).To(ConsistOf("m3"))

			By("starting the workload")
			load := must(d.StartLoad(ctx, voters, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.BackupFrom(ctx, must(old.Member("m3"))))
			Expect(snapshot.Member).To(Equal("m3"))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(newCluster.Layout().Names()).To(ConsistOf("m1", "m2", "m3"), "the learner should be restored too")
			Expect(learners(ctx, newCluster.Cluster)).To(BeEmpty(), "a restore should create only voters")

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())

			By("adding a learner")
			grown := must(d.AddLearner(ctx, newCluster.Cluster, "m4"))
			Expect(learners(ctx, grown)).To(ConsistOf("m4"))

			By("promoting the learner")
			Expect(d.Promote(ctx, grown, "m4")).To(Succeed())
			Expect(learners(ctx, grown)).To(BeEmpty())
			Expect(grown.AwaitReady(ctx, timeout)).To(Succeed())
			Expect(put(ctx, must(grown.Member("m4")), "promoted", 1)).To(Succeed())
			Expect(awaitApplied(ctx, grown)).To(Succeed(), "all members should apply the write")
			memberHashes := hashes(ctx, newCluster.Canary.Revision, grown.Members()...)
			Expect(memberHashes).To(HaveEach(memberHashes[0]))
		})
})

// learners returns the learners' names as listed by the first member. Learners reject MemberList (api/v3rpc/interceptor.go).
func learners(ctx context.Context, cluster *harness.Cluster) (names []string) {
	GinkgoHelper()
	client := must(cluster.Members()[0].Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	list := must(client.MemberList(ctx))
	Expect(list.Members).To(HaveLen(cluster.Size()))
	for _, member := range list.Members {
		if member.IsLearner {
			names = append(names, member.Name)
		}
	}
	return names
}
