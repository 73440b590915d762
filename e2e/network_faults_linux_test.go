//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("network faults with local processes", func() {
	rehearse := func(flags string, more ...string) *invocation {
		return processUser().run("rehearse", append(strings.Fields("--keys 100 --workers 4 "+flags), more...)...)
	}
	runbook := func() []string { return []string{"--runbook", absolute(filepath.Join(runbooks, "restore.sh"))} }

	DescribeTable("pass a rehearsal", Label("nightly"),
		func(ctx SpecContext, flags string) {
			p := rehearse(flags)
			p.expectExit(ctx, 0)
			p.expectNothingLeft(ctx)
		},
		Entry("when a partition heals", "--fault partition --recovery restart"),
		Entry("when a partition on a slow network heals", "--fault partition,slow-network --recovery restart --tls"),
		Entry("when a partitioned cluster of five is restored", "--fault partition --members 5 --lose 4 --tls"),
		Entry("when an isolated member is replaced", "--fault isolate,kill --lose minority --recovery replace --auth"),
	)

	DescribeTable("leave the members' URLs to a runbook", Label("nightly"),
		func(ctx SpecContext, fault string) {
			p := rehearse("--fault "+fault, runbook()...)
			p.expectExit(ctx, 0)
			p.expectNothingLeft(ctx)
		},
		Entry("after an isolation", "isolate,kill"),
		Entry("after a slow network", "slow-network,kill"),
	)

	It("are refused if they would last while a runbook starts members", func(ctx SpecContext) {
		p := rehearse("--fault partition", runbook()...)
		p.expectExit(ctx, 64)
		Expect(string(p.Err.Contents())).To(ContainSubstring("partition,kill"))
	})
})
