package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// A member joined as a learner and was promoted, as kubeadm does. Only a restart shows whether the promotion was persisted.
// This scenario detects the promotion-forgotten defect in e2e/testdata/defects.patch.
var _ = Describe("all killed, including a promoted learner", Label("etcd", "disaster:all-killed-promoted"), func() {
	It("every member is a voter after the restart, and nothing is lost",
		Label("via:restart", "size:3", "issue:etcd#19557", "nightly"), func(ctx SpecContext) {
			etcd := startCluster(ctx, 2)
			etcd.StartWorkload()
			etcd.Do("add: m3")      // as a learner, which is then promoted
			etcd.Do("writes: 1000") // so that the databases have the promotion, and the restart does not replay it

			etcd.Inject(faults.Kill(faults.All))
			etcd.Heal()

			Expect(must(connect(etcd).MemberList(ctx)).Members).To(And(HaveLen(3), HaveEach(HaveField("IsLearner", false))))
			etcd.Do("writes: 100")
			Expect(etcd.Finish().Verdict).To(BeIntact())
		})
})
