//go:build e2e

package e2e

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("the restored copy of a user's backup", func() {
	// check runs a check that must pass, and returns the invocation and the member's logs.
	check := func(ctx SpecContext, u user, flags ...string) (*invocation, string) {
		backup := u.put("backup.db", must(os.ReadFile(kubernetesBackup)))
		p := u.run("check", append([]string{backup, "--members", "1", "--etcd", etcdOn(u.choice)}, flags...)...)
		p.expectExit(ctx, 0)
		var logs strings.Builder
		everyFile(p.out, func(path string, _ fs.FileInfo) {
			if filepath.Ext(path) == ".log" {
				logs.Write(must(os.ReadFile(path)))
			}
		})
		return p, logs.String()
	}
	warnsAboutTLS := ContainElement(ContainSubstring("--tls"))

	It("requires client certificates on the client and peer ports by default", func(ctx SpecContext) {
		p, logs := check(ctx, newUser())
		Expect(logs).To(MatchRegexp(`starting with client TLS.*client-cert-auth = true`))
		Expect(logs).To(MatchRegexp(`starting with peer TLS.*client-cert-auth = true`))
		Expect(p.report().Backup.Warnings).NotTo(warnsAboutTLS)
	})

	const withoutCertificate = "env -u ETCDCTL_CERT -u ETCDCTL_KEY etcdctl --dial-timeout 1s --command-timeout 1s get a"

	It("uses plain HTTP with --tls=false, and warns", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		p, _ := check(ctx, u, "--tls=false", "--verify", u.putScript("verify.sh", "case $ETCDCTL_ENDPOINTS in http://*) ;; *) exit 1 ;; esac"))
		Expect(string(p.Err.Contents())).To(ContainSubstring("--tls"))
		Expect(p.report().Backup.Warnings).To(warnsAboutTLS)
	})

	It("accepts a script's certificate as variables or as flags, and refuses a client without one", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		p, _ := check(ctx, u, "--verify", u.putScript("verify.sh", "etcdctl --command-timeout 1m get a\n"+
			`etcdctl --endpoints "$ETCDCTL_ENDPOINTS" `+certificateFlags+" --command-timeout 1m get a\n! "+withoutCertificate))
		Expect(p.report().Backup.Warnings).NotTo(warnsAboutTLS)
	})

	DescribeTable("gives a failed script no verdict only if it lacked the certificates", Label("nightly"),
		func(ctx SpecContext, flag, script string, code int) {
			u := processUser()
			p := u.run("check", absolute(kubernetesBackup), "--members", "1", flag, u.putScript("script.sh", script))
			p.expectExit(ctx, code)
			if code == 2 {
				Expect(string(p.Out.Contents())).To(MatchRegexp(`(?s)Next: .*--tls=false`))
			}
		},
		Entry("a check over plain HTTP", "--verify", `curl -sf --noproxy '*' "http://${ETCDCTL_ENDPOINTS#*//}/version"`, 2),
		Entry("a check that fails for a different reason", "--verify", "etcdctl --command-timeout 1m get a; exit 1", 1),
		Entry("a runbook that starts etcd without certificates", "--runbook", strings.Replace(restoreOneMember, "$DRILL_m1_FLAGS",
			"--name m1 --listen-client-urls $DRILL_m1_CLIENT_URL --advertise-client-urls $DRILL_m1_CLIENT_URL "+
				"--listen-peer-urls $DRILL_m1_PEER_URL", 1), 2),
	)

	It("lets a runbook pass the certificates to etcdctl, in a directory with a space", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		runbook := u.putScript("runbook.sh", restoreOneMember+"etcdctl "+certificateFlags+" --dial-timeout 1m --command-timeout 1m get a")
		u.call("check", absolute(kubernetesBackup), "--members", "1", "--runbook", runbook, "--out", "my run").expectExit(ctx, 0)
	})
})

var _ = Describe("the secrets of a user's scripts", Label("nightly"), func() {
	expectNowhere := func(p *invocation) {
		GinkgoHelper()
		Expect(string(p.Out.Contents()) + string(p.Err.Contents())).NotTo(ContainSubstring("made-up"))
		everyFile(p.out, func(path string, info fs.FileInfo) {
			if info.Mode().IsRegular() && info.Size() < 1<<20 {
				Expect(bytes.Contains(must(os.ReadFile(path)), []byte("made-up"))).To(BeFalse(), path)
			}
		})
	}

	It("leave with the logs of a clean pass, which can still be verified", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "HOOK=http://hooks.invalid/made-up")
		save := u.putScript("save.sh", `echo "$HOOK"; etcdctl --endpoints "$DRILL_ENDPOINTS" snapshot save "$DRILL_STORE/etcd.db"`)
		p := u.runSteps("backup: a; restore: a", "--backup-command", save, "--members", "1")
		p.expectExit(ctx, 0)
		expectNowhere(p)
		Expect(os.ReadFile(filepath.Join(p.out, "report.html"))).NotTo(ContainSubstring("backup.log"))
		u.call("report", p.out).expectExit(ctx, 0)

		p = u.runSteps("backup: a; restore: a", "--backup-command", save, "--members", "1", "--keep", "all")
		p.expectExit(ctx, 0)
		Expect(filepath.Join(p.out, "backup.log")).To(BeARegularFile())
	})

	It("are masked in a member's log that a failed run quotes and keeps", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "PHRASE=a made-up phrase")
		runbook := u.putScript("runbook.sh", `set -x; PASSPHRASE=$PHRASE; echo "Error: rejected $PASSPHRASE" >"$DRILL_m1_DATA_DIR.log"; exit 1`)
		p := u.run("rehearse", "--members", "1", "--lose", "all", "--keys", "100", "--workers", "2", "--runbook", runbook, "--keep", "failed")
		p.expectExit(ctx, 1)
		expectNowhere(p)
		Expect(p.report().Runbook.Members[0].Log).To(ContainElement(HaveSuffix("Error: rejected [secret]")))
		Expect(filepath.Join(p.out, "runbook.log")).To(BeARegularFile())
	})
})

// certificateFlags repeat the settings that a script also gets in etcdctl's variables.
const certificateFlags = `--cacert "$DRILL_CACERT" --cert "$DRILL_CERT" --key "$DRILL_KEY"`
