//go:build e2e && soak

package e2e

import (
	"os"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("rehearse --interrupt on an etcd with a defect", Label("soak", "defects"), func() {
	BeforeEach(func() { require("disk faults", faultydisk.Unable()) })

	It("finds a defragmentation that reuses its temporary file, and prints a command that repeats the finding", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "DEFECT=defrag-reuses-temp")
		p := u.run("rehearse", "-w", "json", "--interrupt", "defragmentation", "--members", "1", "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		summary := summaryOf(p)
		failed := slices.IndexFunc(summary.Drills, func(r report.Report) bool { return r.Result() == report.Failed })
		Expect(os.ReadFile(summary.Exploration.Findings[0].IssueFile)).To(ContainSubstring("sync data/member/snap/db.tmp\n"))
		words := strings.Fields(strings.ReplaceAll(summary.Exploration.Commands[failed], "'", ""))
		again := u.run(words[1], words[2:]...)
		again.expectExit(ctx, 1)
		Expect(again.report().Verdict.Findings).To(ContainElement(HaveField("Kind", verdict.Phantom)))
	})

	DescribeTable("fails at one point",
		func(ctx SpecContext, name, operation, point string, want wantFinding) {
			u := processUser()
			u.env = append(u.env, "DEFECT="+name)
			p := u.run("rehearse", "--interrupt", operation, "--interrupt-at", point, "--etcd", etcdWithDefects(ctx))
			p.expectExit(ctx, 1)
			Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
		},
		Entry("if the hard state is saved before its snapshot", "state-before-snapshot", "raft-snapshot", "sync:member/snap/*.snap",
			wantFinding{verdict.Ended, "out of range"}),
		Entry("if a Raft snapshot detaches keys from their leases", "snapshot-detaches-keys", "raft-snapshot", "create:member/snap/tmp*",
			wantFinding{verdict.KeysLeft, "m3"}),
		Entry("if a compaction is not resumed", "compaction-not-resumed", "compaction", "sync:member/snap/db:6",
			wantFinding{verdict.Uncompacted, "m3"}),
	)
})
