//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("an etcd with a defect that needs an open watch during a Raft snapshot", Label("soak", "defects"), func() {
	It("fails the built-in suite", func(ctx SpecContext) {
		const name = "snapshot-starts-watches"
		want := wantFinding{verdict.WatchOrder, "future revision"}
		u := processUser()
		u.env = append(u.env, "DEFECT="+name)
		p := u.run("rehearse", "--scenario", "builtin/old-members.yaml", "--profile", "default", "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
	})
})
