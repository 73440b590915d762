//go:build e2e

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("a target on lost writes", func() {
	It("is missed although --known accepts a finding, and the result names the unused entry", func(ctx SpecContext) {
		u := processUser()
		known := u.put("known.yaml", []byte("[{kind: rewound, reason: nobody watches}, {kind: stale-id, reason: outdated}]"))
		run := ownCode{
			steps: "backup: a; writes: 30; kill: all; restore: {name: a, bump: 5}; expect: quorum",
			args:  []string{"--known", known, "--max-lost", "0"}, exit: 1, says: "Entry 2 (stale-id): outdated",
		}.run(ctx, u)
		Expect(run.report().Verdict).To(And(HaveField("Outcome", verdict.Intact), HaveField("Known", HaveLen(1))))
		Expect(run.report().Targets).To(ConsistOf(HaveField("Measured", HaveValue(BeNumerically(">=", 30)))))
	})

	It("counts a key that the backup command writes after its snapshot", Label("nightly"), func(ctx SpecContext) {
		ownCode{
			backup: `save; etcdctl --endpoints "$DRILL_ENDPOINTS" put /backup/done 1`, steps: "writes: pause; backup: a; wipe: all; restore: a",
			args: []string{"--max-lost", "0"}, exit: 1, says: "max-lost MISSED: 1 write",
		}.run(ctx, processUser())
	})
})

var _ = DescribeTable("a runbook with --bump-revision", Label("nightly"),
	func(ctx SpecContext, runbook string, exit int) {
		run := processUser().run("rehearse", "--runbook", absolute("../docs/examples/runbooks/"+runbook), "--members", "1", "--keys", "100",
			"--bump-revision", "1000000000")
		run.expectExit(ctx, exit)
		if exit == 1 {
			Expect(run.report().Verdict.Findings).To(ConsistOf(HaveField("Kind", verdict.Rewound)))
		}
	},
	Entry("passes if it bumps", "kubeadm.sh", 0),
	Entry("fails otherwise", "restore.sh", 1),
)
