//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
)

var _ = Describe("restore catches a mistake:", func() {
	It("a forgotten or changed --wal-dir", func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		walDir := filepath.Join(a.home, "wal")
		a.flags = append(a.flags, "--wal-dir="+walDir)
		backup := cluster.startAndSave(ctx)
		cluster.stop(ctx)
		a.expectRefusal(ctx, 2, restore.ErrNoWAL, backup, "--force")

		By("claiming that the WAL is lost, by specifying the default WAL directory")
		planArgs := a.restored(ctx, backup, "--dry-run", "--wal-dir", walDir).line()
		a.restored(ctx, append(planArgs, "--wal-dir", filepath.Join(a.dataDir, "member", "wal"))...)

		By("repeating the restore with the real WAL directory, with and without the plan")
		a.expectRefusal(ctx, 2, restore.ErrOtherWAL, append(planArgs, "--wal-dir", walDir)...)
		a.expectRefusal(ctx, 2, restore.ErrOtherWAL, backup, "--wal-dir", walDir)

		By("undoing the restore, and restoring with the real WAL directory")
		a.restored(ctx, "--undo")
		a.restored(ctx, append(planArgs, "--wal-dir", walDir)...)

		By("repeating the restore without the WAL directory, and with a wrong one")
		a.expectRefusal(ctx, 2, restore.ErrOtherWAL, planArgs...)
		a.expectRefusal(ctx, 2, restore.ErrOtherWAL, append(planArgs, "--wal-dir", walDir+"2")...)
		a.start()
		cluster.expectKeys(ctx, "before")
	})

	It("a forgotten --plan, and a wrong --name", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b", "c")
		a, b, c := cluster[0], cluster[1], cluster[2]
		cluster.stop(ctx)

		By("specifying the name of a different member")
		a.expectRefusal(ctx, 2, restore.ErrOtherMemberData, backup, "--dry-run", "--name", "b")

		By("restoring c without the plan that a printed")
		planArgs := a.restored(ctx, backup).line()
		Expect(string(c.restored(ctx, backup).Err.Contents())).To(ContainSubstring("new plan"))

		By("leaving a blank database on a wiped node")
		b.wipe()
		b.flags = append(b.flags, "--initial-cluster-state=existing")
		b.start()
		Eventually(ctx, b.running).Should(gexec.Exit())
		Expect(datadir.Layout{DataDir: b.dataDir}.DB()).To(BeAnExistingFile())
		Expect(string(b.restored(ctx, planArgs...).Err.Contents())).NotTo(ContainSubstring("no WAL"))

		By("starting the correctly restored members, and repeating the mistake on c")
		cluster[:2].start()
		cluster[:2].expectKeys(ctx, "before")
		c.expectRefusal(ctx, 2, restore.ErrOtherPlan, backup)

		By("starting c with the wrong plan, and then restoring it with the right one")
		c.start()
		Eventually(ctx, func() string {
			return string(c.restored(ctx, append(planArgs, "--dry-run")...).Err.Contents())
		}).Should(ContainSubstring("this node, running"), "the printed command should also be accepted while the member waits for quorum")
		c.kill()
		c.restored(ctx, planArgs...)
		c.start()
		cluster.expectKeys(ctx, "before")
	})

	It("a wrong --data-dir, and a truncated backup with an unrelated name", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		for _, inside := range []string{"member", "member/snap", "member/wal", "member/new"} {
			a.expectRefusal(ctx, 2, datadir.ErrNotDataDir, backup, "--data-dir", filepath.Join(a.dataDir, inside))
		}

		a.wipe()
		content := must(os.ReadFile(backup))
		truncated := filepath.Join(filepath.Dir(backup), "new.db")
		Expect(os.WriteFile(truncated, content[:len(content)/2], 0o600)).To(Succeed())
		refused := a.restore(filepath.Dir(backup), "--yes")
		refused.expectExit(ctx, 2)
		Expect(string(refused.Err.Contents())).To(And(ContainSubstring("new.db"), ContainSubstring("backup.db")))
		a.wipe()
		Expect(string(a.restored(ctx, backup).Err.Contents())).To(ContainSubstring("does not exist"))

		By("undoing the restore of a member that had no data")
		Expect(string(a.restored(ctx, "--undo").Err.Contents())).NotTo(ContainSubstring("Start etcd"))
	})
})
