//go:build e2e && soak

package e2e

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// wantFinding is the finding that a defect must cause: its kind, and a regular expression for its text.
type wantFinding struct {
	kind verdict.Kind
	text string
}

// findingOf matches a finding that reveals the defect. That is the wanted finding, or a symptom that can end the drill first.
func findingOf(defect string, want wantFinding) OmegaMatcher {
	matching := func(f wantFinding) OmegaMatcher {
		return And(HaveField("Kind", f.kind), HaveField("Text", MatchRegexp(f.text)))
	}
	switch defect {
	case "defrag-loses-records": // a member exits if a client reads one of the lost records
		return Or(matching(want), matching(wantFinding{verdict.Ended, "range failed to find revision pair"}))
	case "index-first-chunk": // the old version of a key can have a lease that has ended since
		return Or(matching(want), matching(wantFinding{verdict.KeysLeft, "but not its lease"}))
	}
	return matching(want)
}

// A drill must detect every defect that a client could observe. Each entry runs one drill on an etcd with the listed defects from
// testdata/defects.patch. Defects that do not mask each other share a drill.
//
// No spec tests the following defects, because they depend on timing or need a long workload:
//
//	read-local             rehearse finds rewound
//	lease-keeps-key        rehearse finds lease-kept
//	compaction-takes-more  rehearse finds ended, but not in every run
//	defrag-loses-leases    rehearse --load heavy --lose all --recovery restart finds missing or diverged
//	snapshot-lacks-newest  rehearse --recovery snapshot-before finds outdated, but not in every run
var _ = Describe("an etcd with defects", Label("soak", "defects"), func() {
	DescribeTable("fails the drill with a finding for each defect",
		func(ctx SpecContext, change func(*drill.Spec), defects map[string]wantFinding) {
			report := drillWithDefects(ctx, change, slices.Sorted(maps.Keys(defects)))
			Expect(report.Failure).To(BeEmpty())
			Expect(report.Verdict.Outcome).To(Equal(verdict.Damaged), "%+v", report.Verdict.Claims)
			for name, want := range defects {
				Expect(report.Verdict.Findings).To(ContainElement(findingOf(name, want)), name)
			}
		},
		defectEntries(), requestDefects(), responseDefects(), stateDefects(), upstreamDefects(),
	)

	DescribeTable("fails a backup check if the restore loses part of the backup",
		func(ctx SpecContext, name string, want wantFinding) {
			broken := etcdWithDefects(ctx)
			cluster := startCluster(ctx, drill.Spec{Members: 1, Auth: true})
			client := cluster.client(ctx)
			must(client.Put(ctx, "/a", "1"))
			status := must(client.Status(ctx, client.Endpoints()[0]))
			must(pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
				Action: pb.AlarmRequest_ACTIVATE, MemberID: status.Header.MemberId, Alarm: pb.AlarmType_NOSPACE,
			}))
			u := processUser()
			u.env = append(u.env, "DEFECT="+name)
			p := u.run("check", cluster.snapshot(ctx), "--etcd", broken)
			p.expectExit(ctx, 1)
			Expect(p.report().Verdict.Findings).To(ContainElement(And(
				HaveField("Kind", want.kind), HaveField("Text", MatchRegexp(want.text)),
			)))
		},
		Entry("alarms", "restore-loses-alarm", wantFinding{verdict.Missing, "alarm"}),
		Entry("users", "restore-loses-authUsers", wantFinding{verdict.Missing, "root"}),
	)

	It("passes the drill when all defects are disabled", func(ctx SpecContext) {
		report := drillWithDefects(ctx, survivorSnapshot, nil)
		Expect(report.Verdict.Outcome).To(Equal(verdict.Intact), "%+v", report.Verdict.Findings)
	})
})

// defectEntries returns the general defects.
func defectEntries() []TableEntry {
	return []TableEntry{
		Entry("clients before the disaster", survivorSnapshot, map[string]wantFinding{
			"watch-torn": {verdict.WatchGap, ""}, "compare-ignored": {verdict.WrongBranch, ""}, "delete-leaves-one": {verdict.KeysLeft, ""},
			"read-old-data": {verdict.StaleRead, ""},
		}),
		Entry("the snapshot", earlySnapshot, map[string]wantFinding{
			"watch-wrong-value":   {verdict.WatchWrong, ""},
			"hash-without-values": {verdict.WrongHash, "HashKV"},
		}),
		Entry("the restored members", survivorSnapshot, map[string]wantFinding{
			"stranger-may-stream": {verdict.Unfenced, "stream"},
			"other-version":       {verdict.WrongVersion, "3.6.0"}, "deleted-key-returns": {verdict.Undeleted, ""},
			"restore-loses-lease": {verdict.Missing, "lease"},
		}),
		Entry("a member that exits", survivorSnapshot, map[string]wantFinding{"member-ends": {verdict.Ended, "unexpected entry"}}),

		Entry("watches that resume", survivorSnapshot, map[string]wantFinding{
			"watch-resume-gap": {verdict.WatchGap, ""}, "watch-wrong-previous": {verdict.WatchWrong, "previous value"},
		}),
		Entry("watches that repeat events", survivorSnapshot, map[string]wantFinding{"watch-resume-repeats": {verdict.WatchOrder, ""}}),
		Entry("watches that stop delivering events", survivorSnapshot, map[string]wantFinding{
			"watch-silent": {verdict.WatchGap, "missed"},
		}),
		Entry("watches of restored members", survivorSnapshot, map[string]wantFinding{
			"watch-silent-after-restart": {verdict.WatchGap, "missed"},
		}),
		Entry("reads", survivorSnapshot, map[string]wantFinding{
			"range-lacks-last": {verdict.Missing, ""}, "version-stuck": {verdict.Changed, ""}, "old-revision-ignored": {verdict.WrongRead, ""},
		}),
		Entry("revisions", survivorSnapshot, map[string]wantFinding{"answer-revision-old": {verdict.Diverged, "at revision"}}),
		Entry("creation revisions", survivorSnapshot, map[string]wantFinding{"creation-forgotten": {verdict.WrongRead, "create revision"}}),
		Entry("leases that never expire", survivorSnapshot, map[string]wantFinding{
			"lease-never-ends": {verdict.LeaseLate, "should have expired"},
		}),
		Entry("leases that expire too early", longerWorkload, map[string]wantFinding{
			"lease-ends-early": {verdict.LeaseEarly, "too early"},
		}),
		Entry("leases that are shortened by a restart", survivorSnapshot, map[string]wantFinding{
			"lease-time-lost": {verdict.Changed, "has TTL"},
		}),
		Entry("leases that are kept alive", survivorSnapshot, map[string]wantFinding{
			"keepalive-ignored": {verdict.LeaseEarly, "kept alive"},
		}),
		Entry("leases that leave their keys behind", survivorSnapshot, map[string]wantFinding{
			"lease-end-keeps-keys": {verdict.KeysLeft, "lease"},
		}),
		Entry("leases that expire on only some members", restartAll, map[string]wantFinding{"lease-end-differs": {verdict.Diverged, ""}}),
		Entry("a compaction before a restart", survivorSnapshot, map[string]wantFinding{"compaction-forgotten": {verdict.Uncompacted, ""}}),
		Entry("old members in the member list", survivorSnapshot, map[string]wantFinding{
			"restore-keeps-members": {verdict.Stray, "member list"},
		}),
		Entry("a member that is added too early", replaceMinority, map[string]wantFinding{"add-without-quorum": {verdict.UnsafeAdd, ""}}),
		Entry("a revision that is bumped too far", bumpRevision, map[string]wantFinding{"bump-differs": {verdict.Diverged, ""}}),
		Entry("a bumped revision without a compaction", bumpRevision, map[string]wantFinding{
			"bump-without-compaction": {verdict.Uncompacted, ""},
		}),
		Entry("a write that is applied twice", survivorSnapshot, map[string]wantFinding{"write-applied-twice": {verdict.Diverged, ""}}),
		Entry("permissions", withUsers, map[string]wantFinding{"permission-ignored": {verdict.Unprotected, "roles allows"}}),
		Entry("passwords", withUsers, map[string]wantFinding{"password-ignored": {verdict.Unprotected, "wrong password"}}),
		Entry("authentication that is disabled after a restart", withUsers, map[string]wantFinding{
			"auth-off-after-restart": {verdict.Changed, ""},
		}),
		Entry("members that write no WAL", survivorSnapshot, map[string]wantFinding{
			"no-log-after-restart": {verdict.Lost, readiness.ErrLostWAL.Error()},
		}),
		Entry("a WAL that is not synced", losePower, map[string]wantFinding{
			"log-not-synced": {verdict.Lost, readiness.ErrLostWAL.Error()},
		}),
	}
}

// earlySnapshot restores a snapshot that was saved before the fault.
func earlySnapshot(s *drill.Spec) { s.Backup = drill.Before }

// longerWorkload runs the workload for 10s longer, for defects that rarely show, and for one that expires leases after 8s.
func longerWorkload(s *drill.Spec) { s.Quiet = 10 * time.Second }

func replaceMinority(s *drill.Spec) { s.Lose, s.Route = faults.Minority, recovery.RouteReplace }

func bumpRevision(s *drill.Spec) { s.BumpRevision = 100_000 }

func restartAll(s *drill.Spec) {
	s.Lose = faults.All
	s.Route = recovery.RouteRestart
	s.Backup = drill.Before
}

func losePower(s *drill.Spec) {
	restartAll(s)
	s.Fault = "lose-power"
}

func withUsers(s *drill.Spec) { s.TLS, s.Auth = true, true }

// survivorSnapshot keeps the default, which restores a snapshot from the surviving member.
func survivorSnapshot(*drill.Spec) {}

// drillWithDefects runs a drill on an etcd with these defects.
func drillWithDefects(ctx context.Context, change func(*drill.Spec), defects []string) drill.Report {
	GinkgoHelper()
	dir := etcdWithDefects(ctx)
	GinkgoT().Setenv("DEFECT", strings.Join(defects, ","))
	runtime := must(host.Open(ctx, host.Config{Choice: host.Process, Etcd: dir, Program: suite.program, CacheDir: must(userdir.Cache())}))
	defer runtime.Close() //nolint:errcheck // the process runtime holds no resources
	spec := smallSpec(faults.Quorum, recovery.SavedSnapshot, drill.After)
	change(&spec)
	require("the fault "+spec.Fault, must(faults.Parse(spec.Fault, spec.Lose)).Traits().Unable(must(runtime.Abilities(ctx))))
	report, _ := drill.Rehearse(ctx, spec, drill.Options{
		Runtime: runtime, Worker: worker(), Folder: tempPath("drill"), StateDir: tempPath("state"), RunID: harness.NewRunID(),
		Keep: drill.KeepNone,
	}) // the report includes the error
	seen := map[verdict.Kind]bool{}
	for _, f := range report.Verdict.Findings {
		if !seen[f.Kind] {
			GinkgoWriter.Printf("%s %s %s\n", f.Kind, f.Member, f.Text)
		}
		seen[f.Kind] = true
	}
	return report
}
