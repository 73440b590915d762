package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The cluster has a learner when the quorum is lost. After --force-new-cluster, the learner must not remain in the member list.
var _ = Describe("quorum killed in a cluster with a learner", Label("etcd", "disaster:quorum-killed-beside-a-learner"), func() {
	It("after --force-new-cluster, the learner is no longer a member, and the survivor keeps the cluster ID",
		Label("issue:etcd#12285", "issue:etcd#20893", "issue:etcd#20055", "via:force-new-cluster", "size:3", "nightly"), func(ctx SpecContext) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3}, "--snapshot-count=100")
			etcd.Do("request: learner-add")
			etcd.Do("writes: 1000") // so that a Raft snapshot lists the learner
			Expect(membership(ctx, etcd.Member("m1"))).To(ContainElement(HaveField("IsLearner", true)))

			etcd.Inject(faults.Kill(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			survivor := etcd.Do("recover: force-new-cluster")[0] // adds the other two voters again, and removes no member

			Expect(memberNames(ctx, etcd.Member(survivor))).To(ConsistOf("m1", "m2", "m3"))
			identity := etcd.Finish().Identity
			Expect(identity.NewCluster).To(And(Equal(identity.OldCluster), Not(BeZero())))
		})
})
