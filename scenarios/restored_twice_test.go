package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The restored cluster is lost as well, and only a backup of that cluster remains.
var _ = Describe("lost twice", Label("etcd", "disaster:lost-twice"), func() {
	It("the second restore creates another new cluster with all the data of the first",
		Label("issue:k3s#2301", "issue:k3s#2337", "via:snapshot", "size:1"), func(ctx SpecContext) {
			l := loseAll(ctx, recovery.SavedSnapshot)

			By("restoring the cluster")
			first := must(l.Restore(ctx, must(l.Plan(l.source, l.down, identity.FreshToken()))))
			Expect(put(ctx, first.Members()[0], "between", 10)).To(Succeed())
			backup := must(offline.Check(ctx, worker(), recovery.SavedSnapshot, saveFrom(ctx, first.Members()[0])))
			before := hashes(ctx, first.Cluster, backup.RestorePoint)[0]
			By("killing the restored cluster")
			Expect(killAll(ctx, first.Cluster)).To(Succeed())

			By("planning the recovery")
			plan := must(l.Plan(backup, &drill.Down{Cluster: first.Cluster}, identity.FreshToken()))

			By("restoring the cluster")
			second := must(l.Restore(ctx, plan))
			Expect(clusterIDs(ctx, second.Cluster)).To(HaveEach(plan.ClusterID))
			Expect(plan.ClusterID).NotTo(BeElementOf(l.old.ID(), first.ID()))
			Expect(hashes(ctx, second.Cluster, backup.RestorePoint)[0].hash).To(Equal(before.hash))
			Expect(countKeys(ctx, second.Members()[0], "between")).To(BeEquivalentTo(10))
		})
})
