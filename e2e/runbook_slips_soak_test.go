//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// runbook_slips_test.go has one slip for each result.
var _ = Describe("an example runbook with a slip", Label("soak"), func() {
	DescribeTable("fails", failsAs,
		Entry("if it does not rename the restored directory", verdict.ConditionMemberDown,
			"restore.sh", dropLines(`mv "$data.part"`)),
		Entry("if it does not start the first member", verdict.ConditionMemberDown,
			"restore.sh", loopOver("::start etcd", allButFirst)),
		Entry("if it ignores that the backup is missing", verdict.ConditionMemberDown,
			"restore.sh", dropLines("set -eu"), replace("$DRILL_BACKUP", "$BACKUP")),
		Entry("if it ignores that etcdutl refuses the old directory", verdict.ConditionSeparate,
			"kubeadm.sh", dropLines(`mv "$data"`), replace(peerFlag, peerFlag+" || true")),
		Entry("if it does not restore the first member", verdict.ConditionSeparate,
			"kubeadm.sh", loopOver("::step::restore", allButFirst)),
		Entry("if it adds only one member", verdict.ConditionMemberDown,
			"force-new-cluster.sh", replace(`answers "$m"`, `answers "$m"; break`)),
	)

	DescribeTable("fails in one of several ways", failsSomehow,
		Entry("if etcd joins from the old directory",
			"restore.sh", replace(`--data-dir "$data-restored"`, `--data-dir "$data"`)),
		Entry("if the restore is a dry run", "etcd-drill-restore.sh", replace(`"on $m $line"`, `"on $m $line --dry-run"`)),
		Entry("if it does not restore the last member", "etcd-drill-restore.sh", loopOver("::step::restore", allButLast)),
	)

	DescribeTable("does not pass if it hangs", hangs,
		Entry("because --force-new-cluster is left out", true, "force-new-cluster.sh", replace(`"$survivor" --force-new-cluster`, `"$survivor"`)),
		Entry("because the added members keep their old data", false, "force-new-cluster.sh", dropLines(`mv "$data"`)),
	)

	DescribeTable("passes if the slip is harmless", stillWorks,
		Entry("a restart where that is enough", "restore.sh", replace("set -eu\n", restartIfPossible)),
		Entry("no --initial-cluster-state", "etcd-drill-restore.sh", drop(" --initial-cluster-state existing")),
		Entry("old data deleted instead of moved", "force-new-cluster.sh", replace(`mv "$data" "$data.broken"`, `rm -r "$data"`)),
	)
})
