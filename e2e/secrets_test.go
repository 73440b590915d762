package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("the restored copy of a user's backup", Label("cli", "etcd"), func() {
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

	It("stays on plain HTTP for a script, with a warning", func(ctx SpecContext) {
		u := processUser()
		script := u.put("verify.sh", []byte("#!/bin/sh\ncase $ETCDCTL_ENDPOINTS in http://*) ;; *) exit 1 ;; esac\n"))
		Expect(os.Chmod(script, 0o700)).To(Succeed())
		p, _ := check(ctx, u, "--verify", script)
		Expect(string(p.Err.Contents())).To(ContainSubstring("--tls"))
		Expect(p.report().Backup.Warnings).To(warnsAboutTLS)
	})

	It("refuses a script's client without a certificate when --tls is given", func(ctx SpecContext) {
		u := processUser()
		script := u.put("verify.sh", []byte("#!/bin/sh -e\netcdctl get a\nunset ETCDCTL_CERT ETCDCTL_KEY\n! etcdctl get a\n"))
		Expect(os.Chmod(script, 0o700)).To(Succeed())
		p, _ := check(ctx, u, "--verify", script, "--tls")
		Expect(p.report().Backup.Warnings).NotTo(warnsAboutTLS)
	})
})
