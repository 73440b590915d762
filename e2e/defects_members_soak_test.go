//go:build e2e && soak

package e2e

import (
	"os"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("an etcd with a defect in its recovery", Label("soak", "defects"), func() {
	DescribeTable("fails the rehearsal",
		func(ctx SpecContext, name, flags string, want wantFinding) {
			u := processUser()
			u.env = append(u.env, "DEFECT="+name)
			p := u.run("rehearse", append(strings.Fields("--keys 300 --workers 8 "+flags), "--etcd", etcdWithDefects(ctx))...)
			p.expectExit(ctx, 1)
			Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
		},
		Entry("if members other than the first reject their tokens", "tokens-off-after-snapshot", "--auth --recovery seed",
			wantFinding{verdict.Denied, "m[23] rejects the token"}),
		Entry("if a learner in the WAL crashes the survivor", "force-learner-panic", "--history learner --recovery force-new-cluster",
			wantFinding{verdict.Ended, "unknown ConfChange Type"}),
	)

	It("checks a member that has joined before the history restarts it", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "DEFECT=tokens-off-after-snapshot")
		const flags = "--keys 300 --workers 8 --auth --history promote --lose all --recovery restart " +
			"--etcd-flag snapshot-count=100 --etcd-flag snapshot-catchup-entries=100"
		p := u.run("rehearse", append(strings.Fields(flags), "--etcd", etcdWithDefects(ctx))...)
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(And(HaveField("Kind", verdict.Denied), HaveField("Member", "guest"))))
	})

	It("shows the events that differ in the issue file", func(ctx SpecContext) {
		p := huntIn(ctx, "write-applied-twice", "--duration 1ms --members 3 --fault kill --lose quorum --recovery snapshot --load= --workers 8")
		p.expectExit(ctx, 1)
		var issues []string
		for _, finding := range summaryOf(p).Exploration.Findings {
			issues = append(issues, string(must(os.ReadFile(finding.IssueFile))))
		}
		Expect(issues).To(ContainElement(MatchRegexp(`(?s)events after revision \d+ that differ:.*m2:\n +revision \d+: put`)))
	})
})
