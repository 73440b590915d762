//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// These defects break promises that package backuptool lists, or the fencing of a restored cluster.
var _ = DescribeTable("an etcd with a defect in its recovery code fails a built-in file", Label("soak", "defects"),
	func(ctx SpecContext, name, file, earlierBuilds string, want wantFinding) {
		u := processUser()
		u.env = append(u.env, "DEFECT="+name)
		p := u.run("rehearse", "--scenario", "builtin/"+file, "--etcd", earlierBuilds+etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(findingOf(name, want)))
	},
	Entry("an abandoned download", "abandoned-snapshot", "restore.yaml", "", wantFinding{verdict.BadTool, "abandoned"}),
	Entry("a snapshot that any user may save", "snapshot-permitted", "users.yaml", "", wantFinding{verdict.Unprotected, "snapshot request"}),
	Entry("a snapshot that is not synced", "save-not-synced", "restore.yaml", "", wantFinding{verdict.BadTool, "power failure"}),
	Entry("a Raft snapshot from a different cluster", "stranger-may-send-snapshot", "restore.yaml", "",
		wantFinding{verdict.Unfenced, "Raft snapshot"}),
	Entry("a refused HashKV", "hash-refused", "restore.yaml", "", wantFinding{verdict.WrongHash, "refuses"}),
	Entry("an old learner", "force-keeps-learner", "seed-and-force.yaml", "", wantFinding{verdict.Stray, "member list"}),
	Entry("a rollback of young members", "downgrade-without-snapshot", "upgrade/rollback.yaml", "3.6,", wantFinding{verdict.Ended, ""}),
)
