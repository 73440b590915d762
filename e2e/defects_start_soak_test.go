//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("an etcd with a defect that needs a torn WAL or many keys at a start", Label("soak", "defects"), func() {
	DescribeTable("fails the built-in suite", func(ctx SpecContext, name string, want wantFinding) {
		u := processUser()
		u.env = append(u.env, "DEFECT="+name)
		p := u.run("rehearse", "--scenario", "builtin/torn-wal.yaml", "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
	},
		Entry("a WAL repair that fails", "repair-fails", wantFinding{verdict.Ended, "failed to repair WAL"}),
		Entry("an index that is rebuilt only in part", "index-first-chunk", wantFinding{verdict.Rewound, ""}),
	)
})
