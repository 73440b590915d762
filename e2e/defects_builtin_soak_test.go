//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// These defects break promises that package backuptool lists, the fencing of a restored cluster, or what a member reports about its
// cluster.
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
	Entry("an old member that exits when it is rejected", "rejection-ends-member", "restored-and-forced.yaml", "",
		wantFinding{verdict.Ended, "cannot talk to a different cluster"}),
	Entry("a new member that exits when an old one calls", "stranger-ends-member", "restored-and-forced.yaml", "",
		wantFinding{verdict.Ended, "cannot talk to a different cluster"}),
	Entry("a wrong cluster ID", "wrong-cluster-id", "growth.yaml", "", wantFinding{verdict.WrongID, "its own member ID"}),
	Entry("a wrong cluster ID for watches", "watch-without-cluster-id", "restored-and-forced.yaml", "",
		wantFinding{verdict.WrongID, "Watch"}),
	Entry("a wrong Raft configuration", "restore-omits-voters", "restored-and-forced.yaml", "", wantFinding{verdict.Stray, "member list"}),
	Entry("a forgotten cluster version", "start-forgets-version", "seed-and-force.yaml", "",
		wantFinding{verdict.WrongVersion, "cluster version"}),
	Entry("a rollback of young members", "downgrade-without-snapshot", "upgrade/rollback.yaml", "3.6,", wantFinding{verdict.Ended, ""}),
)
