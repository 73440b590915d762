//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
)

var _ = Describe("a nightly check", Label("nightly"), func() {
	It("passes, detects an outdated and a corrupt backup, and keeps a history", func(ctx SpecContext) {
		u := processUser()
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		for _, name := range []string{"a", "b", "c"} {
			cluster.put(ctx, map[string]string{"/registry/namespaces/" + name: "k8s\x00a", "/registry/secrets/" + name + "/token": "k8s\x00a"})
		}
		dir := filepath.Join(u.home, "backups")
		Expect(os.Mkdir(dir, 0o700)).To(Succeed())
		save := func(age time.Duration, corrupt bool) string {
			GinkgoHelper()
			saved := must(os.ReadFile(cluster.snapshot(ctx)))
			at := time.Now().Add(-age)
			if corrupt {
				saved[len(saved)/2] ^= 1
			}
			path := filepath.Join(dir, at.Format("etcd-20060102-150405.db"))
			Expect(os.WriteFile(path, saved, 0o600)).To(Succeed())
			Expect(os.Chtimes(path, at, at)).To(Succeed())
			return path
		}
		metrics := filepath.Join(u.home, "etcd_drill.prom")
		runCheck := func(code int, want ...string) {
			GinkgoHelper()
			check := u.put("check.sh", []byte("#!/bin/sh\netcdctl get /registry/ --prefix --keys-only | grep namespaces/a\n"))
			Expect(os.Chmod(check, 0o700)).To(Succeed())
			p := u.call("check", dir, "--rpo", "25h", "--rto", "5m", "--metrics", metrics, "--verify", check)
			p.expectExit(ctx, code)
			for _, line := range want {
				Expect(string(must(os.ReadFile(metrics)))).To(ContainSubstring(line))
			}
		}

		old := save(30*time.Hour, false)
		runCheck(1, `etcd_drill_passed{command="check",name="etcd_drill"} 0`,
			`etcd_drill_target_met{command="check",name="etcd_drill",target="rpo"} 0`)

		Expect(os.Remove(old)).To(Succeed())
		good := save(time.Hour, false)
		runCheck(0, `etcd_drill_passed{command="check",name="etcd_drill"} 1`,
			`etcd_drill_target_met{command="check",name="etcd_drill",target="rto"} 1`)

		corrupt := save(time.Minute, true)
		runCheck(1, `etcd_drill_passed{command="check",name="etcd_drill"} 0`)

		Expect(os.Remove(corrupt)).To(Succeed())
		Expect(os.Remove(good)).To(Succeed())
		must(cluster.client(ctx).Delete(ctx, "/registry/namespaces/c"))
		must(cluster.client(ctx).Delete(ctx, "/registry/secrets/c/", clientv3.WithPrefix()))
		save(0, false)
		runCheck(0)

		p := u.call("report", ".drill")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(And(MatchRegexp(`(?s)FAILED.*PASSED.*FAILED.*PASSED.*namespaces: 3 → 2, secrets: 3 → 2`),
			ContainSubstring("4 runs in .drill")))
		Expect(filepath.Join(u.home, ".drill", "history.html")).To(BeARegularFile())
	})
})
