package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Members keep their WAL in a separate directory (--wal-dir). The restore and every later start need the same flag.
var _ = Describe("all killed, separate WAL", Label("etcd", "disaster:all-killed-separate-wal"), func() {
	DescribeTable("a restore with --wal-dir recovers every write up to its restore point",
		func(ctx SpecContext, size int) {
			etcd := startWorkload(ctx, drill.Spec{Members: size, SeparateWAL: true})
			snapshot := etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			etcd.RestoreWithoutBump(snapshot)

			Expect(etcd).To(HaveIntactKeyspace())
		},
		Entry("3 members", Label("via:snapshot", "size:3", "nightly"), 3),
		Entry("1 member of etcd 3.5", Label("via:snapshot", "size:1", "version:3.5", "nightly"), 1),
	)

	// Steps do not suffice for this spec, because they always start a member with the right flags.
	It("a start without --wal-dir is refused, because etcd would create a new WAL as a member of the lost cluster",
		Label("issue:etcd#9109", "via:forgotten-flag", "size:1", "nightly"), func(ctx SpecContext) {
			d, evidence := planSeparateWAL(ctx)

			By("restoring the cluster")
			restored := must(d.Rebuild(ctx, evidence.Plan))
			lost := evidence.Down.Cluster
			withoutFlag := harness.ClusterSpec{
				Layout: lost.Layout(), Disks: restored.Disks, Generation: manualGeneration, Etcd: evidence.Plan.Version,
			}
			Expect(harness.Prepare(ctx, lost.Site(), withoutFlag)).Error().To(And(
				MatchError(harness.ErrNoLog), MatchError(ContainSubstring(`found it in "`+harness.WALName)),
			))

			By("starting etcd on a copy, which it accepts without a warning")
			withoutFlag.Disks = nil
			m := must(harness.Prepare(ctx, lost.Site(), withoutFlag)).Members()[0]
			Expect(restored.Disks[m.Name()].CopyTo(ctx, m.Disk())).To(Succeed())
			Expect(m.Start(ctx)).To(Succeed())
			Expect(m.AwaitReady(ctx, lost.ID(), timeout)).To(Succeed())
			Expect(must(drill.LineageOf(ctx, m)).Revision).To(Equal(evidence.Source.RestorePoint), "the data should be complete")
		})
})

// planSeparateWAL kills the only member of a cluster with a separate WAL directory, and plans its restore from a snapshot.
func planSeparateWAL(ctx SpecContext) (*drill.Drill, drill.Recovery) {
	GinkgoHelper()
	d := openDrill(ctx, drill.Spec{
		Members: 1, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before, SeparateWAL: true,
	})

	By("starting the cluster")
	old := must(d.Start(ctx))

	By("starting the workload")
	load := must(d.StartLoad(ctx, old, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("saving a snapshot")
	evidence := drill.Recovery{Source: must(d.Backup(ctx, old))}
	Expect(load.AwaitMore(ctx, 100)).To(Succeed())

	By("injecting the fault")
	evidence.Outage = must(d.Inject(ctx, old, faults.Kill(faults.All)))

	By("stopping the workload and the remaining members")
	evidence.Ledger = must(load.Stop(ctx))
	evidence.Down = must(d.StopAll(ctx, evidence.Outage))

	By("planning the recovery")
	evidence.Plan = must(d.Plan(evidence.Source, evidence.Down, identity.FreshToken()))
	return d, evidence
}
