package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// A member joined as a learner and was promoted, as kubeadm does. Only a restart shows whether the promotion was persisted.
// This scenario detects the promotion-forgotten defect in e2e/testdata/defects.patch.
var _ = Describe("all killed, including a promoted learner", Label("etcd", "disaster:all-killed-promoted"), func() {
	It("every member is a voter after the restart, and nothing is lost",
		Label("via:restart", "size:3", "issue:etcd#19557"), func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{Members: 2, Fault: "kill", Lose: faults.All, Backup: drill.Before})

			By("starting the cluster")
			cluster := must(d.AddLearner(ctx, must(d.Start(ctx)), "m3"))

			By("promoting the learner")
			Expect(d.Promote(ctx, cluster, "m3")).To(Succeed())

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, faults.Kill(faults.All)))

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())

			Expect(learners(ctx, cluster)).To(BeEmpty())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())
			written := must(load.Stop(ctx))

			By("verifying the data")
			Expect(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster})).To(BeIntact())
		})
})
