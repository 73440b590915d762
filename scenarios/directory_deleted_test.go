package scenarios_test

import (
	"context"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// An operator deletes the data directory on the wrong machine. etcd keeps working with its open files until it writes the next Raft
// snapshot or is restarted. Until then, a snapshot can still be saved.
var _ = Describe("directory deleted", Label("etcd", "issue:bbolt#1057", "disaster:directory-deleted"), func() {
	DescribeTable("a snapshot saved from the member that lost its directory restores every write up to its restore point",
		Label("via:rescue"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 1, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			}, "--snapshot-count=1000000") // without its directory, a member exits at the next Raft snapshot

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			deletion := must(d.Inject(ctx, old, faults.Unlink(faults.All)))
			Expect(deletion).To(HaveKeptQuorum())
			Expect(deletion.Heal(ctx)).To(MatchError(faults.ErrIrreversible))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the member should still accept writes")

			By("saving a snapshot")
			rescued := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))
			Expect(outage).To(HaveLostQuorum())

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("copying a member's database")
			_, err := d.CopyDB(ctx, down, outage)
			Expect(err).To(HaveOccurred(), "there should be no database to copy")

			By("planning the recovery")
			plan := must(d.Plan(rescued, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: rescued, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())
		},
		Entry("1 member", Label("size:1")),
		Entry("1 member of etcd 3.6", Label("size:1", "version:3.6", "full")),
		Entry("1 member of etcd 3.5", Label("size:1", "version:3.5", "full")),
	)

	// These releases reopen the database by path to send a snapshot, and then hang (etcd-io/bbolt#1057).
	DescribeTable("a hanging save is aborted at its deadline and leaves no file, and the member keeps running",
		Label("issue:etcd#10298", "issue:etcd#13166", "issue:talos#14212", "via:hanging-save", "full"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 1, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			}, "--snapshot-count=1000000") // without its directory, a member exits at the next Raft snapshot

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			must(d.Inject(ctx, old, faults.Unlink(faults.All)))

			saveCtx, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()

			By("saving a snapshot")
			_, err := d.Backup(saveCtx, old)
			Expect(err).To(MatchError(context.DeadlineExceeded))
			Expect(must(filepath.Glob(filepath.Join(d.Folder(), "source", "*")))).To(BeEmpty(), "no partial snapshot should remain")
			Expect(load.AwaitMore(ctx, 10)).To(Succeed())
			must(load.Stop(ctx))
		},
		Entry("1 member of etcd 3.6.0", Label("size:1", "version:3.6.0")),
		Entry("1 member of etcd 3.5.21", Label("size:1", "version:3.5.21")),
	)
})
