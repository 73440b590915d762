//go:build e2e

package e2e

import (
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("a benchmark of the user's commands", func() {
	bench := func(u user, args ...string) *invocation {
		return u.run("bench", append([]string{"--sizes", "1MiB", "--members", "1", "--count", "1"}, args...)...)
	}
	// These scripts use a format that only they read.
	const (
		saveEncoded = `etcdctl --endpoints "$DRILL_ENDPOINTS" --cacert "${DRILL_CACERT:-/production/ca.crt}" snapshot save plain.db
base64 <plain.db >"$DRILL_STORE/encoded"`
		restoreEncoded = `base64 -d <"$DRILL_STORE/encoded" >"$DRILL_DATA_DIR.db"
etcdutl snapshot restore "$DRILL_DATA_DIR.db" --data-dir "$DRILL_DATA_DIR" --name "$DRILL_NAME" \
  --initial-advertise-peer-urls "$DRILL_PEER_URL" --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-cluster-token "$DRILL_TOKEN"`
	)

	It("times the manual's scripts, and gives each sample a fresh store", func(ctx SpecContext) {
		u := newUser()
		consuming := u.putScript("consuming.sh", "echo ::step::all\n"+recoveryExample("restore-member.sh")+"\n"+`rm "$DRILL_STORE/etcd.db.gz"`)
		p := bench(u, append(exampleCommands("save.sh", "restore-member.sh"), "--restore-command", "pr="+consuming)...)
		p.expectExit(ctx, 0)
		Expect(p.Out).To(gbytes.Say(`/members=1/restore=restore-member.sh 1 .* \d+ slowest-call-ns \d+ peak-memory-bytes\n`))
		Expect(p.Out).To(gbytes.Say(`/members=1/restore=pr 1 .* \d+ step-all-ns\n`))
		b := p.benchmark()
		Expect(b.Configurations[0].Saved).To(HaveField("Duration", BeNumerically(">", 0)))
		Expect(b.Configurations[1].Saved).To(Equal(b.Configurations[0].Saved), "there is one backup for each size")
		sample := b.Configurations[1].Samples[0]
		Expect(sample.Parts[0]).To(And(HaveField("Name", report.PartRestore), HaveField("Duration", sample.Calls[0].Duration)))
		p.expectNoData(ctx)
		u.call("report", p.out).expectExit(ctx, 0)
	})

	It("fails a restore that loses a key of a format that only it reads, and times nothing", func(ctx SpecContext) {
		u := processUser()
		lossy := u.putScript("lossy.sh", `etcdutl() { `+filepath.Join(brokenBuild("lose-key"), "etcdutl")+` "$@"; }`+"\n"+restoreEncoded)
		p := bench(u, "--backup-command", u.putScript("save.sh", saveEncoded), "--restore-command", lossy)
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).NotTo(ContainSubstring("BenchmarkRestore"))
		Expect(must(drill.Judge(filepath.Join(u.home, p.benchmark().Evidence))).Outcome).To(Equal(verdict.Damaged))
	})

	It("needs --tls=false for a script without certificates", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		save := u.putScript("save.sh", `curl --fail --silent "$DRILL_ENDPOINTS/health"`+"\n"+recoveryExample("save.sh"))
		args := []string{"--backup-command", save, "--restore-command", u.putScript("restore.sh", recoveryExample("restore-member.sh"))}
		p := bench(u, args...)
		p.expectExit(ctx, 2)
		Expect(p.Err).To(gbytes.Say("--tls=false"))
		p = bench(u, append(args, "--tls=false")...)
		p.expectExit(ctx, 0)
		Expect(p.benchmark().WithoutTLS).To(BeTrue())
	})

	It("accepts a known finding, and warns only about the entry that matched nothing", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx, func(f *externalCluster) { f.preamble = "token=etcd-cluster" })
		f.sh(ctx, "on a snapshot save etcd.db; stop a b c; touch -t 202601010000 etcd.db")
		u := processUser()
		defaultToken := u.putScript("restore.sh", `DRILL_TOKEN=etcd-cluster; base64 <"$DRILL_BACKUP" >"$DRILL_STORE/encoded"`+"\n"+restoreEncoded)
		p := u.run("bench", filepath.Join(f.dir, "etcd.db"), "--count", "1", "--restore-command", defaultToken,
			"--known", u.put("known.yaml", []byte("[{kind: stale-id, reason: One token}, {kind: lost-leases, reason: No locks}]")))
		p.expectExit(ctx, 0)
		b := p.benchmark()
		Expect(b.Known).To(HaveLen(1))
		Expect(b.Warnings).To(ContainElement(ContainSubstring("entry 2 (lost-leases)")))
		Expect(b.Warnings).NotTo(ContainElement(Or(ContainSubstring("entry 1"), ContainSubstring("--rpo"))))
	})

	It("has no verdict if a timed restore fails", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		once := u.putScript("once.sh", "mkdir "+filepath.Join(u.home, "called")+"\n"+restoreEncoded)
		p := bench(u, "--backup-command", u.putScript("save.sh", saveEncoded), "--restore-command", once)
		p.expectExit(ctx, 2)
		Expect(p.Err).To(gbytes.Say(`Last lines of output from the restore command:\n +mkdir: `))
		Expect(p.benchmark().Configurations).To(HaveExactElements(HaveField("Verification", report.Passed)))
	})

	DescribeTable("fails a backup command", Label("nightly"), func(ctx SpecContext, text string) {
		u := processUser()
		p := bench(u, "--backup-command", u.putScript("save.sh", text), "--restore-command", recoveryExample("restore-member.sh"))
		p.expectExit(ctx, 1)
		Expect(must(drill.Judge(filepath.Join(u.home, p.benchmark().Evidence))).Findings).To(ContainElement(HaveField("Kind", verdict.BadBackup)))
		Expect(p.Err).To(gbytes.Say(`Backup saved\? +no`))
	},
		Entry("that reports an error", `test -z "$DRILL_STORE"`),
		Entry("that writes nothing", `test -d "$DRILL_STORE"`),
	)

	It("times the manual's tool for deltas, and stops its process", Label("nightly"), func(ctx SpecContext) {
		p := bench(withDeltaTool(processUser()), append(exampleCommands("save-deltas.sh", "restore-deltas.sh"), "--members", "3")...)
		p.expectExit(ctx, 0)
		p.expectNoData(ctx)
	})
})
