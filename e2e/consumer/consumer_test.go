// Package consumer runs drills from a separate module, using only etcd-drill's public API.
package consumer

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

var _ = Describe("a cluster restored from a snapshot of its survivor", func() {
	It("holds every acknowledged write", func(ctx SpecContext) {
		spec := drill.DefaultSpec()
		spec.Keys = 400
		d := drilltest.Open(GinkgoTB(), spec)
		old := must(d.Start(ctx))
		load := must(d.StartLoad(ctx, old, drill.Mixed))
		Expect(load.AwaitFilled(ctx)).To(Succeed())

		outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))
		Expect(outage).To(HaveLostQuorum())
		snapshot := must(d.BackupFromSurvivor(ctx, outage))
		written := must(load.Stop(ctx))
		down := must(d.StopAll(ctx, outage))

		plan := must(d.Plan(snapshot, down, identity.FreshToken()))
		newCluster := must(d.Restore(ctx, plan))
		Expect(newCluster.ID()).To(And(Equal(plan.ClusterID), Not(Equal(old.ID()))))
		var verdict drill.Verdict = must(d.Verify(ctx, drill.Recovery{
			Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
		}))
		Expect(verdict).To(BeIntact())
		Expect(verdict.Outcome).To(Equal(drill.Intact))
	})
})

func must[T any](value T, err error) T {
	GinkgoHelper()
	Expect(err).NotTo(HaveOccurred())
	return value
}
