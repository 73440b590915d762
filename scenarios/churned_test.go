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

// Members were added to and removed from an etcd 3.5 cluster. etcd 3.5 does not persist all membership changes, so after an upgrade
// removed members can reappear and voters can become learners again. A restore must take the membership from the plan alone.
var _ = Describe("membership churn", Label("etcd", "disaster:all-killed-after-churn", "full"), func() {
	DescribeTable("the restored cluster has exactly the planned members, all of them voters, and accepts a new member",
		Label("issue:etcd#20967", "issue:etcd#13196", "issue:k3s#13485", "issue:etcd#19557", "issue:etcd#20793", "via:snapshot", "size:3"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			})

			By("starting the cluster")
			old := churn(ctx, must(d.Start(ctx)))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))
			Expect(snapshot.Members).To(ContainElement(HaveField("Name", "m4")), "the snapshot should list the added member")

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())
			for _, m := range newCluster.Members() {
				Expect(membership(ctx, m)).To(ConsistOf(votersOf(plan)), "member list of %s", m.Name())
			}
			extended := addVoter(ctx, newCluster.Cluster, "m5")
			Expect(membership(ctx, must(extended.Member("m5")))).To(HaveLen(4))
		},
		Entry("3.5 on 3.6", Label("version:3.5", "version:3.6")),
		Entry("3.5 on 3.7", Label("version:3.5", "version:3.7")),
	)
})

// etcd derives a member's ID from its peer URL and the current second, and never accepts the ID of a removed member.
var _ = Describe("a removed member", Label("etcd", "size:1"), func() {
	It("can be added again at once", func(ctx SpecContext) {
		cluster := must(openDrill(ctx, drill.Spec{Members: 1, Fault: "kill", Lose: faults.All}).Start(ctx))
		seat := harness.Seat{Name: "m2", PeerURL: must(cluster.Site().Place("m2")).PeerURL}
		for generation := 1; generation <= 4; generation++ {
			grown := must(cluster.Add(ctx, harness.Addition{Seat: seat, Via: "m1", Learner: true, Generation: generation, Within: timeout}))
			Expect(membership(ctx, must(grown.Member("m1")))).To(ContainElement(HaveField("ID", must(grown.Member("m2")).ID())))
			must(grown.Remove(ctx, "m1", "m2", timeout))
		}
	})
})

// churn adds a learner, promotes it, and removes one of the initial members.
func churn(ctx context.Context, cluster *harness.Cluster) *harness.Cluster {
	GinkgoHelper()
	grown := addVoter(ctx, cluster, "m4")
	shrunk := must(grown.Remove(ctx, "m2", "m1", timeout))
	must(must(grown.Member("m1")).Wait(ctx)) // the removed member exits when its peers report the removal
	return shrunk
}

// addVoter adds a member as a learner and promotes it.
func addVoter(ctx context.Context, cluster *harness.Cluster, name string) *harness.Cluster {
	GinkgoHelper()
	seat := harness.Seat{Name: name, PeerURL: must(cluster.Site().Place(name)).PeerURL}
	via := cluster.Members()[0].Name()
	extended := must(cluster.Add(ctx, harness.Addition{Seat: seat, Via: via, Learner: true, Generation: 1, Within: timeout}))
	Expect(must(extended.Member(name)).Start(ctx)).To(Succeed())
	Expect(extended.Promote(ctx, via, name, timeout)).To(Succeed())
	Expect(extended.AwaitReady(ctx, timeout)).To(Succeed())
	return extended
}

// memberEntry is one entry of a member list.
type memberEntry struct {
	Name    string
	ID      identity.MemberID
	PeerURL string
	Learner bool
}

func votersOf(plan recovery.Plan) []memberEntry {
	var voters []memberEntry
	for _, m := range plan.Members {
		voters = append(voters, memberEntry{Name: m.Name, ID: m.MemberID, PeerURL: m.PeerURL})
	}
	return voters
}

// membership returns the member list as reported by m.
func membership(ctx context.Context, m *harness.Member) []memberEntry {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	var list []memberEntry
	for _, member := range must(client.MemberList(ctx)).Members {
		list = append(list, memberEntry{member.Name, identity.MemberID(member.ID), member.PeerURLs[0], member.IsLearner})
	}
	return list
}
