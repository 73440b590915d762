//go:build e2e && soak

package e2e

import (
	"context"
	"os"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// huntIn runs rehearse --duration on an etcd with the given defects.
func huntIn(ctx context.Context, defects, flags string, more ...string) *invocation {
	GinkgoHelper()
	u := processUser()
	u.env = append(u.env, "DEFECT="+defects)
	args := append(strings.Fields("-w json --seed 1 --keys 300 --history= --during= --auth=false "+flags), "--etcd", etcdWithDefects(ctx))
	return u.run("rehearse", append(args, more...)...)
}

var _ = Describe("a bug hunt", Label("soak", "defects"), func() {
	It("shrinks the command of a defect that needs no fault", func(ctx SpecContext) {
		p := huntIn(ctx, "watch-negative-revision", "--duration 1h --shrink --fault pause --etcd-flag snapshot-count=100")
		p.expectExit(ctx, 1)
		findings := summaryOf(p).Exploration.Findings
		Expect(findings[0].Kind).To(Equal("accepted-invalid"))
		shrunk := findings[0].Shrunk
		Expect(shrunk.Command).To(MatchRegexp(
			`^etcd-drill rehearse --runtime process --etcd \S+ --(fault|lose|recovery) \S+ --seed \d+$`)) // one of them selects a single rehearsal
		Expect(shrunk.Hits).To(BeNumerically(">", 0))
		Expect(os.ReadFile(findings[0].IssueFile)).To(ContainSubstring(shrunk.Command))
		Expect(os.ReadDir(p.out)).To(HaveLen(len(summaryOf(p).Drills)), "the replays leave no directory")
	})

	It("recognizes a known crash, and does not pass without a rehearsal that passed", func(ctx SpecContext) {
		// The member crashes at Raft index 600, so the workload must write more keys than that.
		const flags = "--duration 1ms --fault kill --recovery snapshot --members 3 --load= --workers 8 --keys 800"
		first := huntIn(ctx, "member-ends", flags)
		first.expectExit(ctx, 1)
		crash := summaryOf(first).Exploration.Findings[0]
		known := tempPath("known.yaml")
		entry := "- {kind: ended, frames: ['" + crash.Frames[0] + "'], from: 3.7.0, link: none, reason: injected}"
		Expect(os.WriteFile(known, []byte(entry), 0o600)).To(Succeed())

		second := huntIn(ctx, "member-ends", flags, "--known", known)
		second.expectExit(ctx, 2)
		Expect(summaryOf(second).Exploration.KnownRehearsals).To(Equal([]int{1}))
		Expect(summaryOf(second).Drills[0].Result()).To(Equal(report.Failed))
	})
})
