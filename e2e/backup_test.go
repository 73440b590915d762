package e2e

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// backUp runs `etcd-drill backup` for the node's member, and returns the verified file, if there is one.
func (n *ownNode) backUp(ctx context.Context, code int, dir string, args ...string) string {
	GinkgoHelper()
	p := n.call(append([]string{"backup", dir, n.clientURL, "-w", "json"}, args...)...)
	p.expectExit(ctx, code)
	var summary report.Summary
	if len(p.Out.Contents()) > 0 {
		Expect(json.Unmarshal(p.Out.Contents(), &summary)).To(Succeed())
	}
	return summary.BackupFile
}

var _ = Describe("backup", Label("cli", "etcd"), func() {
	It("prunes only after a verified upload, and keeps what it could not verify", Label("smoke", "command:backup"), func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		a := cluster[0]
		dir := filepath.Join(a.home, "my backups")
		files := func() []string { return must(filepath.Glob(filepath.Join(dir, "*.db"))) }

		first := a.backUp(ctx, 2, dir, "--upload", "false")
		Expect(first).To(MatchRegexp(`/etcd-\d{8}T\d{6}Z-\w+\.db$`))
		Expect(must(os.Stat(first)).Mode().Perm()).To(BeEquivalentTo(0o600))

		Expect(a.backUp(ctx, 2, dir, "--keep-last", "1", "--verify", "sleep 60", "--verify-timeout", "1ms")).To(BeEmpty())
		Expect(files()).To(ConsistOf(first, HaveSuffix("-unverified.db")))

		last := a.backUp(ctx, 0, dir, "--keep-last", "1", "--upload", `cp "$BACKUP" uploaded`, "--metrics", "m.prom")
		Expect(files()).To(ConsistOf(last, HaveSuffix("-unverified.db")))
		Expect(digest(filepath.Join(a.home, "uploaded"))).To(Equal(digest(last)))
		Expect(os.ReadFile(filepath.Join(a.home, "m.prom"))).To(ContainSubstring(`etcd_drill_passed{command="backup",name="m"} 1`))
		Expect(string(a.restored(ctx, dir, "--dry-run", "--force").Out.Contents())).To(ContainSubstring(filepath.Base(last)))
	})

	It("never saves a member that has restarted as an empty cluster", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a", "b", "c")
		a, b := cluster[0], cluster[1]
		dir := tempPath("backups")
		a.wipe()
		a.flags = []string{"--initial-cluster=a=" + a.peerURL}
		b.kill()
		a.start()
		cluster[:1].expectKeys(ctx)
		p := a.call("backup", dir, a.clientURL+","+cluster[2].clientURL)
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).To(And(ContainSubstring("2 keys on 1 of 1"), ContainSubstring("Saved ")))
	})

	It("stores a good snapshot although etcd has a bug in its watches", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		u := processUser()
		u.env = append(u.env, "DEFECT=watch-wrong-previous")
		p := u.run("backup", tempPath("backups"), cluster[0].clientURL, "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(And(ContainSubstring("Saved "), MatchRegexp("Waived:.*client")))
	})

	It("keeps the snapshot of a job that was killed", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		a := cluster[0]
		dir := tempPath("backups")
		marker := filepath.Join(a.home, "verifying")
		script := a.put("verify.sh", []byte("#!/bin/sh\ntouch "+marker+"\nwhile kill -0 $PPID; do sleep 1; done\n"))
		Expect(os.Chmod(script, 0o700)).To(Succeed())
		killed := a.call("backup", dir, a.clientURL, "--verify", script)
		Eventually(ctx, marker).Should(BeAnExistingFile())
		second := a.call("backup", dir, a.clientURL, "--keep-last", "1")
		Eventually(ctx, second.Out.Contents).Should(ContainSubstring("Waiting for another"))
		killed.Kill()
		second.expectExit(ctx, 0)
		Expect(filepath.Glob(filepath.Join(dir, "*.db"))).To(And(HaveLen(2), ContainElement(HaveSuffix("-unverified.db"))))
	})
})
