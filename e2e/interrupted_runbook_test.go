package e2e

import (
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
)

var _ = Describe("an interrupted user runbook", Label("cli", "etcd", "full"), func() {
	DescribeTable("is killed at every file change",
		func(ctx SpecContext, name string, code int, wantOutput ...string) {
			if err := faultydisk.Unable(); err != nil {
				Skip(err.Error())
			}
			p := processUser().run("rehearse", "--interrupt", "restore", "--members", "1", "--runbook", absolute(filepath.Join(runbooks, name)))
			p.expectExit(ctx, code)
			for _, text := range wantOutput {
				Expect(string(p.Out.Contents())).To(ContainSubstring(text))
			}
			p.expectNothingLeft(ctx)
		},
		Entry("and leaves no unsafe state if it restores next to the data directory", "restore.sh", 0, "PASSED", "SAFE"),
		Entry("and leaves unsafe states if it restores in place", "kubeadm.sh", 1, "FAILED", "starts-empty: killed after",
			"never-writes: killed after"),
	)
})
