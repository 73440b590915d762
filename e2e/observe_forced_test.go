//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// Scripts for a recovery with --force-new-cluster on member a.
const (
	// awaitWritesOnB waits until the workload has made further writes.
	awaitWritesOnB = "on b watch --prefix etcd-drill/observe/ | head -n 60 >/dev/null; "
	// loseQuorumWithLag stops all members, so that member a lacks the last writes.
	loseQuorumWithLag = "stop a; " + awaitWritesOnB + "stop b c; "
	// forceA leaves member a as the only member.
	forceA = "members=a; (export ETCD_FORCE_NEW_CLUSTER=true; start a); put a /mine; "
	// makeALeader moves the leadership to member a.
	makeALeader = `etcdctl --endpoints "$(client a),$(client b),$(client c)" move-leader "$(id_of a)"; `
	// awaitLeaderless waits until member a has stepped down, which leaves it with uncommitted entries.
	awaitLeaderless = `until on a endpoint status | grep -q "no leader"; do sleep 0.2; done; `
)

var _ = Describe("observe with --force-new-cluster", func() {
	It("reports the writes that the survivor lacked, and both outages", func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		f.writeInBackground(ctx)
		p := f.observe(ctx, newUser(), f.urls(), "--members", "2", "--complete-within", "10m")
		f.sh(ctx, loseQuorumWithLag+forceA+awaitCanary)
		Eventually(ctx, p.Err).Should(gbytes.Say("clients can write again"))
		f.sh(ctx, "stop a")
		Eventually(ctx, p.Err).Should(gbytes.Say("clients cannot write"))
		f.sh(ctx, "members=a; start a; join b")
		p.expectExit(ctx, 0)
		r := p.report()
		Expect(r.Runbook.Forced).To(BeTrue())
		Expect(r.Verdict.Loss.Writes).To(BeNumerically(">", 0))
		Expect(len(r.RTO.Outages)).To(BeNumerically(">=", 2)) // a busy machine can add one
		Expect(string(p.Out.Contents())).To(And(ContainSubstring("\nPASSED without a restore\n"), ContainSubstring(" outages: ")))
		Expect(string(must(os.ReadFile(filepath.Join(p.out, "report.html"))))).To(ContainSubstring(" outages: "))
		p.user.call("report", p.out).expectExit(ctx, 0)
	})

	It("fails a restore that has the same IDs, although its log has outgrown the old one", func(ctx SpecContext) {
		f := newExternalCluster(ctx, func(f *externalCluster) { f.setup = "members=a; start a; join b; put a /mine" })
		p := f.observe(ctx, newUser(), f.url("a"), "--members", "1")
		// The snapshot has every acknowledged write. At the address of member x, the restored member is hidden from the observer.
		f.sh(ctx, `stop b; on a snapshot save snapshot.db; stop a; members=a; restore snapshot.db a
			(client() { echo `+f.url("x")+`; }; start a); put x /mine`)
		hidden := f.dialURLs(ctx, f.url("x"))
		for range 2 * must(hidden.Get(ctx, "/mine")).Header.Revision {
			must(hidden.Put(ctx, "/mine", ""))
		}
		f.sh(ctx, "stop a; members=a; start a")
		p.expectExit(ctx, 1)
		r := p.report()
		Expect(r.Identity.NewCluster).To(Equal(r.Identity.OldCluster))
		Expect(r.Verdict).To(BeDamaged(WithFinding(verdict.StaleID, "")))
	})
})

var _ = Describe("observe with --force-new-cluster", Label("nightly"), func() {
	const compact = `on a compact "$(on a put /mine x -w fields | awk '/"Revision"/ { print $3 }')"; `

	DescribeTable("passes", func(ctx SpecContext, script string) {
		f := newExternalCluster(ctx)
		f.writeInBackground(ctx)
		p := f.observeCommand(f.urls(), script+"join b c")
		p.expectExit(ctx, 0)
		Expect(p.report().Runbook.Forced).To(BeTrue())
	},
		Entry("a leader with uncommitted entries", makeALeader+"stop b c; "+awaitLeaderless+"stop a; "+forceA),
		Entry("a compaction", loseQuorumWithLag+forceA+compact),
		Entry("a survivor that is forced twice", loseQuorumWithLag+forceA+"stop a; "+forceA),
		Entry("a frozen majority", makeALeader+"kill -STOP $(cat b.pid c.pid); "+awaitLeaderless+"stop a; "+forceA+"stop b c; "),
	)

	It("fails --max-lost 0", func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observeCommand(f.urls(), loseQuorumWithLag+forceA, "--members", "1", "--max-lost", "0")
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict).To(BeIntact())
		Expect(p.report().Targets).To(ConsistOf(And(HaveField("Name", report.TargetMaxLost), HaveField("Met", false))))
	})

	DescribeTable("fails", func(ctx SpecContext, script string, kind verdict.Kind, args ...string) {
		f := newExternalCluster(ctx)
		p := f.observeCommand(f.urls(), loseQuorumWithLag+forceA+script, append(args, "--members", "1")...)
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict).To(BeDamaged(WithFinding(kind, "")))
	},
		Entry("--require-restore", "", verdict.NoRestore, "--require-restore"),
		Entry("a survivor whose keys were deleted", deleteWorkerKeys, verdict.Missing),
	)

	It("does not mistake growth to five members for it", func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observeCommand(f.urls(), "join d e")
		p.expectExit(ctx, 0)
		Expect(p.report().Runbook.Forced).To(BeFalse())
		Expect(p.report().Verdict.Compared.Members).To(Equal(5))
	})
})
