//go:build e2e

package e2e

import (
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

// certificateFlags repeat the settings that a script also gets in etcdctl's variables.
const certificateFlags = `--cacert "$DRILL_CACERT" --cert "$DRILL_CERT" --key "$DRILL_KEY"`
