package scenarios_test

import (
	"context"
	"io"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// An operator deletes the data directory on the wrong machine. etcd keeps working with its open files until it writes the next Raft
// snapshot, purges old files or is restarted. Until then, a snapshot can still be saved.
var _ = Describe("directory deleted", Label("etcd", "issue:bbolt#1057", "disaster:directory-deleted"), func() {
	keepRunning := []string{"--snapshot-count=1000000", "--max-snapshots=0", "--max-wals=0"}

	DescribeTable("a snapshot saved from the member that lost its directory restores every write up to its restore point",
		Label("via:rescue"),
		func(ctx SpecContext) {
			etcd := startWorkload(ctx, drill.Spec{Members: 1}, keepRunning...)

			deletion := faults.Unlink(faults.All)
			etcd.Inject(deletion)
			Expect(etcd).To(HaveKeptQuorum())
			Expect(deletion.Injury().Heal(ctx, faults.Victim{Member: etcd.Member("m1")})).To(MatchError(faults.ErrIrreversible))
			etcd.Do("writes: 100")
			rescued := etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			Expect(etcd).To(HaveLostQuorum())
			Expect(etcd.Member("m1").Disk().Fetch(ctx, "member/snap/db", io.Discard)).NotTo(Succeed(), "there should be no database to copy")

			etcd.RestoreWithoutBump(rescued)
			Expect(etcd).To(HaveIntactKeyspace())
		},
		Entry("1 member", Label("size:1")),
		Entry("1 member of etcd 3.6", Label("size:1", "version:3.6", "nightly")),
		Entry("1 member of etcd 3.5", Label("size:1", "version:3.5", "nightly")),
	)

	// These releases reopen the database by path to send a snapshot, and then hang (etcd-io/bbolt#1057). This table runs the phases,
	// because a step has no deadline of its own, and ends the scenario if it fails.
	DescribeTable("a hanging save is aborted at its deadline and leaves no file, and the member keeps running",
		Label("issue:etcd#10298", "issue:etcd#13166", "issue:talos#14212", "via:hanging-save", "nightly"),
		func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 1, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before,
			}, keepRunning...)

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
