//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
)

var _ = Describe("the advice about a directory of backups", Label("nightly"), func() {
	// recommendation returns the file in the last line of a result of inspect.
	recommendation := func(p *invocation) string {
		GinkgoHelper()
		match := regexp.MustCompile(`Restore every member from (\S+)\. `).FindSubmatch(p.Out.Contents())
		Expect(match).NotTo(BeNil())
		return string(match[1])
	}

	It("keeps every key through a planned restore, a deletion and an emptied cluster", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a", "b", "c")
		a := cluster[0]
		dir := filepath.Join(a.home, "backups")
		Expect(os.Mkdir(dir, 0o700)).To(Succeed())
		saved := time.Now().Add(-24 * time.Hour)
		save := func() string {
			saved = saved.Add(time.Hour)
			path := filepath.Join(dir, saved.UTC().Format("etcd-20060102T150405Z.db"))
			Expect(fetch.Save(ctx, a.client(ctx), path)).To(Succeed())
			return path
		}
		wipe := func() {
			for _, n := range cluster {
				n.wipe()
			}
		}
		restoreAll := func(backup string) {
			wipe()
			plan := a.restored(ctx, backup).plan()
			for _, n := range cluster[1:] {
				n.restored(ctx, backup, "--plan", plan)
			}
			cluster.start()
		}
		followAdvice := func(code int) {
			p := a.call("inspect", dir)
			p.expectExit(ctx, code)
			restoreAll(recommendation(p))
		}

		By("undoing a mistake")
		good := save()
		a.write(ctx, "mistake")
		mistake := save()
		restoreAll(good)
		a.write(ctx, "late")
		save()
		p := a.run("check", dir, "--members", "1")
		p.expectExit(ctx, 0)
		Expect(p.report().Backup.Warnings).To(ContainElement(And(ContainSubstring("abandoned"), ContainSubstring(filepath.Base(mistake)))))
		restoreAll(dir)
		cluster.expectKeys(ctx, "after", "before", "late")

		By("deleting most keys")
		must(a.client(ctx).Delete(ctx, "after", clientv3.WithRange("c")))
		save()
		followAdvice(2)
		cluster.expectKeys(ctx, "after", "before", "late")

		By("starting without data")
		a.write(ctx, "later")
		save()
		wipe()
		cluster.start()
		a.write(ctx, "heartbeat")
		save()
		followAdvice(2)
		cluster.expectKeys(ctx, "after", "before", "late", "later")
	})

	It("keeps the writes that a copy of a running member has only in its WAL", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		a := cluster[0]
		dir := filepath.Join(a.home, "backups")
		member := filepath.Join(dir, "night", "member")
		Expect(os.MkdirAll(member, 0o700)).To(Succeed())
		cluster.stop(ctx)
		Expect(exec.Command("cp", "-a", filepath.Join(a.dataDir, "member", "snap"), member).Run()).To(Succeed())
		cluster.start()
		a.write(ctx, "late")
		Expect(exec.Command("cp", "-a", filepath.Join(a.dataDir, "member", "wal"), member).Run()).To(Succeed())
		a.wipe()

		p := a.call("inspect", dir)
		p.expectExit(ctx, 2)
		Expect(string(p.Out.Contents())).To(And(
			ContainSubstring("etcd-drill replay "+member+" --save recovered.db"), Not(ContainSubstring("Restore every member"))))
		a.call("replay", member, "--save", "recovered.db").expectExit(ctx, 0)
		a.restored(ctx, "recovered.db")
		cluster.start()
		cluster.expectKeys(ctx, "after", "before", "late")
	})
})
