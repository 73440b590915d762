//go:build e2e

package e2e

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
)

var _ = Describe("restore does not trust its journal about", func() {
	It("a plan whose data has been replaced", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		other := a.restored(ctx, backup, "--dry-run").line()
		first := a.restored(ctx, backup, "--dry-run").line()
		a.restored(ctx, first...)

		By("returning to a plan whose data never ran")
		Expect(a.restored(ctx, other...).message()).NotTo(ContainSubstring("restarting them"))
		Expect(a.restored(ctx, first...).message()).To(ContainSubstring("Restored a."))
		a.start()
		a.write(ctx, "later")
		Expect(a.restored(ctx, first...).message()).To(ContainSubstring("at least 1 write"))
		cluster.stop(ctx)

		By("refusing a plan whose data has run, until the later restore is undone")
		a.restored(ctx, backup)
		a.expectRefusal(ctx, 2, restore.ErrSuperseded, first...)
		a.restored(ctx, "--undo")
		a.expectNoChange(func() { a.restored(ctx, first...) })

		By("refusing after etcd has started on an empty member directory")
		removeMatches(a.dataDir, "member")
		a.start()
		a.write(ctx, "empty")
		a.expectRefusal(ctx, 2, restore.ErrMemberLost, first...)
		cluster.stop(ctx)
		a.expectRefusal(ctx, 2, restore.ErrMemberLost, first...)
	})

	It("a used plan on a wiped node that cannot ask any member", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b")
		a, b := cluster[0], cluster[1]
		a.wipe()
		b.wipe()
		line := a.restored(ctx, backup).line()
		Expect(b.restored(ctx, line...).message()).To(ContainSubstring("has never run with this member"))
		cluster.start()
		a.write(ctx, "later")
		cluster.stop(ctx)
		b.wipe()
		b.expectRefusal(ctx, 2, restore.ErrMemberLost, line...)
		a.restored(ctx, b.restored(ctx, backup).line()...)
		cluster.start()
		cluster.expectKeys(ctx, "before")
	})

	It("a guard that an interrupted undo has left", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		line := a.restored(ctx, backup, "--dry-run").line()
		a.restored(ctx, line...)
		layout := datadir.Layout{DataDir: a.dataDir}
		dir := must(datadir.Open(layout))
		Expect(dir.StageUndo(dir.Status().History[0].Meta)).To(Succeed())
		Expect(dir.Close()).To(Succeed())
		guard := filepath.Join(a.dataDir, "proxy")
		Expect(os.WriteFile(guard, nil, 0o600)).To(Succeed())
		a.restored(ctx, line...)
		Expect(guard).NotTo(BeAnExistingFile())

		By("losing the journal, but not the guard")
		Expect(os.WriteFile(guard, nil, 0o600)).To(Succeed())
		removeMatches(a.dataDir, "etcd-drill")
		Expect(a.restored(ctx, line...).message()).To(ContainSubstring(guard))
		Expect(guard).NotTo(BeAnExistingFile())
		a.start()
		cluster.expectKeys(ctx, "before")
	})

	It("data that is removed during the prompt", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		line := a.restored(ctx, backup, "--dry-run").line()
		a.restored(ctx, line...)
		a.rewindJournal(datadir.Exchanged)
		p, keyboard := a.ask(ctx, backup, "--plan", line[2])
		removeMatches(a.dataDir, "member")
		must(io.WriteString(keyboard, "y\n"))
		p.expectExit(ctx, 2)
		a.expectRefusal(ctx, 2, restore.ErrMemberLost, line...)
		a.restored(ctx, backup)
		a.start()
		cluster.expectKeys(ctx, "before")
	})

	It("an old cluster that regains quorum during the prompt", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b", "c")
		cluster.stop(ctx)
		p, keyboard := cluster[0].ask(ctx, backup)
		cluster[1:].start()
		cluster[1:].expectKeys(ctx, "after", "before")
		must(io.WriteString(keyboard, "y\n"))
		p.expectExit(ctx, 2)
		Expect(p.message()).To(ContainSubstring(restore.ErrHasQuorum.Error()))
	})

	It("incoming data that was removed after an interruption", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		// interrupt leaves the state of a restore that was killed just before the swap, and whose incoming data was then removed.
		interrupt := func() {
			a.restored(ctx, backup)
			kept := must(datadir.Inspect(datadir.Layout{DataDir: a.dataDir})).History[0].Kept.DataDir
			removeMatches(a.dataDir, "member")
			Expect(os.Rename(filepath.Join(kept, "member"), filepath.Join(a.dataDir, "member"))).To(Succeed())
			Expect(os.Remove(kept)).To(Succeed())
			a.rewindJournal(datadir.Exchanging)
		}
		interrupt()
		a.restored(ctx, "--undo")
		a.start()
		cluster.expectKeys(ctx, "after", "before")
		cluster.stop(ctx)

		interrupt()
		a.restored(ctx, backup)
		a.start()
		cluster.expectKeys(ctx, "before")
		cluster.stop(ctx)

		By("removing the data that an undo needs")
		removeMatches(a.dataDir, "etcd-drill/before-*")
		a.expectRefusal(ctx, 2, restore.ErrKeptDataLost, "--undo")
	})

	It("a separate WAL directory, which etcd deletes", Label("nightly"), func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		walDir := filepath.Join(a.home, "wal")
		a.flags = append(a.flags, "--wal-dir="+walDir)
		backup := cluster.startAndSave(ctx)
		cluster.stop(ctx)
		a.restored(ctx, backup, "--wal-dir", walDir)
		removeMatches(a.home, "data/member", "wal/*.wal")
		a.start()
		a.write(ctx, "empty")
		cluster.stop(ctx)
		a.restored(ctx, "--undo", "--wal-dir", walDir)
		a.start()
		cluster.expectKeys(ctx, "after", "before")
	})
})

// rewindJournal makes the node's only restore pending again, as if it had been killed in the given phase.
func (n *ownNode) rewindJournal(phase datadir.Phase) {
	GinkgoHelper()
	path := filepath.Join(n.dataDir, "etcd-drill", "journal.json")
	history := document(must(os.ReadFile(path)))["history"].([]any)
	Expect(history).To(HaveLen(1))
	pending := history[0].(map[string]any)
	pending["phase"] = phase
	Expect(os.WriteFile(path, must(json.Marshal(map[string]any{"version": 1, "pending": pending})), 0o600)).To(Succeed())
}
