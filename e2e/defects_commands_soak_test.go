//go:build e2e && soak

package e2e

import (
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("rehearse --count", Label("soak", "defects"), func() {
	It("stops at the first failed rehearsal and keeps its data", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "DEFECT=member-ends")
		p := u.run("rehearse", "--count", "3", "--recovery", "snapshot", "--keys", "800", "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^1 of 3 rehearsals in .*: 0 PASSED, 1 FAILED$`))
		Expect(filepath.Join(p.out, "1", "work")).To(BeADirectory())
		Expect(filepath.Join(p.out, "2")).NotTo(BeAnExistingFile())
	})
})

var _ = Describe("backup", Label("soak", "defects"), func() {
	It("stores a good snapshot although etcd has a bug in its watches", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		u := processUser()
		u.env = append(u.env, "DEFECT=watch-wrong-previous")
		p := u.run("backup", tempPath("backups"), cluster[0].clientURL, "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("Saved "))
		Expect(p.report().Verdict.Checks).To(ContainElement(And(HaveField("Check", verdict.CheckClients), HaveField("State", verdict.Waived))))
	})
})

var _ = Describe("an etcd that deadlocks", Label("soak", "defects"), func() {
	It("fails with the blocked goroutines in its finding", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "DEFECT=apply-deadlock")
		p := u.run("rehearse", append(strings.Fields("--keys 300 --workers 8 --recovery snapshot"), "--etcd", etcdWithDefects(ctx))...)
		p.expectExit(ctx, 1)
		report := p.report()
		const blocked = `(?s)members/m2-g2/goroutines.txt.*m2-g2: 1 goroutine blocked on a lock.* in backend.\(\*batchTx\).lock`
		Expect(report.Verdict.Findings).To(ConsistOf(findingOf("apply-deadlock", wantFinding{verdict.Dead, blocked})))
		Expect(must(drill.Judge(report.Folder)).Findings).To(Equal(report.Verdict.Findings))
	})
})

var _ = Describe("an etcd with a defect in an optional feature", Label("soak", "defects"), func() {
	It("fails only with the profile that turns the feature on", func(ctx SpecContext) {
		const name = "hash-check-after-restart"
		want := wantFinding{verdict.Changed, "CORRUPT"}
		u := processUser()
		u.env = append(u.env, "DEFECT="+name)
		// The leader checks the hashes once per second. With the wait, that happens after the restart and before the comparison.
		file := tempPath("restart.yaml")
		const steps = "[move-leader: m1, writes: pause, compact, restart: m2, move-leader: m3, wait: 5s, compare]"
		Expect(os.WriteFile(file, []byte("{keys: 300, workers: 4, steps: "+steps+"}"), 0o600)).To(Succeed())
		flags := []string{"--scenario", file, "--etcd", etcdWithDefects(ctx)}
		u.run("rehearse", append(flags, "--profile", "default")...).expectExit(ctx, 0)

		p := u.run("rehearse", append(flags, "--profile", "hash-checks")...)
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
	})
})
