package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// Members were added to and removed from an etcd 3.5 cluster. etcd 3.5 does not persist all membership changes, so after an upgrade
// removed members can reappear and voters can become learners again. A restore must take the membership from the plan alone.
var _ = Describe("membership churn", Label("etcd", "disaster:all-killed-after-churn", "nightly"), func() {
	DescribeTable("the restored cluster has exactly the planned members, all of them voters, and accepts a new member",
		Label("issue:etcd#20967", "issue:etcd#13196", "issue:k3s#13485", "issue:etcd#19557", "issue:etcd#20793", "via:snapshot", "size:3"),
		func(ctx SpecContext) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3})
			etcd.Do("add: m4") // as a learner, which is then promoted
			etcd.Do("remove: m1")
			etcd.Do("writes: 1000")
			snapshot := etcd.Backup()
			Expect(snapshot.Members).To(ContainElement(HaveField("Name", "m4")), "the snapshot should list the added member")
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			Expect(etcd).To(HaveLostQuorum())
			etcd.RestoreWithoutBump(snapshot) // fails unless every member lists exactly the planned voters

			Expect(etcd).To(HaveIntactKeyspace())
			etcd.Do("add: m5")
			Expect(memberNames(ctx, etcd.Member("m5"))).To(ConsistOf("m2", "m3", "m4", "m5"))
		},
		Entry("3.5 on 3.6", Label("version:3.5", "version:3.6")),
		Entry("3.5 on 3.7", Label("version:3.5", "version:3.7")),
	)
})

// etcd derives a member's ID from its peer URL and the current second, and never accepts the ID of a removed member. Steps do not
// suffice for this spec, because they take longer than a second to add a member.
var _ = Describe("a removed member", Label("etcd", "size:1"), func() {
	It("can be added again at once", func(ctx SpecContext) {
		cluster := must(openDrill(ctx, drill.Spec{Members: 1, Fault: "kill", Lose: faults.All}).Start(ctx))
		seat := harness.Seat{Name: "m2", PeerURL: must(cluster.Site().Place("m2")).PeerURL}
		for generation := 1; generation <= 4; generation++ {
			grown := must(cluster.Add(ctx, harness.Addition{Seat: seat, Via: "m1", Learner: true, Generation: generation, Within: timeout}))
			Expect(membership(ctx, must(grown.Member("m1")))).To(ContainElement(HaveField("ID", uint64(must(grown.Member("m2")).ID()))))
			must(grown.Remove(ctx, "m1", "m2", timeout))
		}
	})
})

// membership returns the member list as reported by m.
func membership(ctx context.Context, m *harness.Member) []*etcdserverpb.Member {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	return must(client.MemberList(ctx)).Members
}

// memberNames returns the names in the member list as reported by m.
func memberNames(ctx context.Context, m *harness.Member) (names []string) {
	GinkgoHelper()
	for _, member := range membership(ctx, m) {
		names = append(names, member.Name)
	}
	return names
}
