//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

var _ = Describe("a runbook rehearsal with two etcd builds", Label("nightly"), func() {
	It("runs the runbook with the build for the restored cluster", func(ctx SpecContext) {
		oldBuild := GinkgoT().TempDir()
		newBuild := GinkgoT().TempDir()
		for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
			Expect(os.Symlink(suite.program, filepath.Join(oldBuild, name))).To(Succeed())
			Expect(os.Symlink(suite.program, filepath.Join(newBuild, name))).To(Succeed())
		}
		wrapper := filepath.Join(GinkgoT().TempDir(), "restore.sh")
		Expect(os.WriteFile(wrapper, []byte("#!/bin/sh\ncommand -v etcd >\"$0.etcd\"\nexec \"$1\"\n"), 0o700)).To(Succeed())
		runbook := shell.Join(wrapper, exampleRunbook("restore.sh"))
		p := runbookUser().run("rehearse", "--keys", "100", "--etcd", oldBuild+","+newBuild, "--runbook", runbook)
		p.expectExit(ctx, 0)
		Expect(string(must(os.ReadFile(wrapper + ".etcd")))).To(HavePrefix(newBuild))
	})
})
