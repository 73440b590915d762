package verify

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// startAt makes the members start at a revision below the restore point, at which they therefore cannot be read.
func (w *world) startAt(revision int64) {
	w.ev.Canary.Revision = revision + 1
	for i := range w.members {
		w.members[i].Revision = revision + 1
		w.members[i].ReadAt = 0
		w.members[i].history = nil
		w.members[i].keyspace = nil
	}
}

// listWith makes every member list m1 with this peer URL.
func (w *world) listWith(peerURL string) {
	w.ev.Source.State = &ledger.State{}
	w.ev.Roster = []ledger.MemberSeat{{ID: 21, Name: "m1", PeerURLs: []string{"http://a:2380"}}}
	for i := range w.members {
		w.members[i].State = &ledger.State{Members: []ledger.MemberSeat{{ID: 21, Name: "m1", PeerURLs: []string{peerURL}}}}
	}
	backupOnly(w) // the ledger has leases, which these states lack
}

func (w *world) respondWith(members ...MemberStatus) { w.ev.Runbook.Note(members) }

func (w *world) crashWith(log string) {
	w.ev.Incidents = []Incident{{Kind: IncidentMemberExited, Findings: []Finding{ExitFinding("m2", log, false)}}}
}

// explanationCase is a broken recovery by a runbook.
type explanationCase struct {
	breakIt func(w *world)
	want    Condition // empty for no explanation
	says    string    // a part of the text or the next step
	loses   bool      // more is lost than the writes after the restore point
}

func dataCases() map[string]explanationCase {
	return map[string]explanationCase{
		"empty":                 {func(w *world) { w.startAt(1) }, ConditionEmpty, "as a new cluster", true},
		"empty with the old ID": {func(w *world) { w.startAt(1); w.ev.Identity.OldCluster = 2 }, ConditionEmpty, "is empty", true},
		"emptied data directory": {
			func(w *world) { w.startAt(9); w.ev.Runbook.Deleted = 40 }, ConditionEmpty, "existing data at revision 9", true,
		},
		"older backup": {func(w *world) { w.startAt(7) }, ConditionOtherBackup, "restored at revision 7", true},
		"filled while running": {func(w *world) {
			w.startAt(1)
			for i := range w.members {
				w.members[i].Revision = 52
			}
		}, ConditionFilled, "50 revisions", true},
		"no key in common": {func(w *world) {
			for i := range w.members {
				w.members[i].keyspace = []ledger.KeyValue{{Key: "other", Mod: 2, Create: 2, Version: 1}}
			}
		}, ConditionOtherBackup, "has none of the", true},
		"one member from a newer backup": {func(w *world) { w.members[2].Revision += 19 }, ConditionMixed, "m3 is at", true},
		"only one member is empty": {func(w *world) {
			w.ev.Canary.Revision = 2
			w.members[0].Revision = 2
		}, ConditionMixed, "m1 is at revision 2", true},
		"one key is missing": {func(w *world) { w.members[1].keyspace = w.members[1].keyspace[1:] }, ConditionChanged, "m2", true},
		"default peer URL": {
			func(w *world) { w.listWith(defaultPeerURL) }, ConditionMembership, "member update 15 --peer-urls http://a:2380", false,
		},
		"default peer URL, and nobody joins": {func(w *world) {
			w.listWith(defaultPeerURL)
			w.ev.Roster = nil
			w.ev.Runbook.Missing = []string{"m3"}
			w.ev.Runbook.Members = []MemberStatus{{Name: "m1", Member: 21, PlannedPeerURL: "http://a:2380"}}
		}, ConditionMembership, "member update 15 --peer-urls http://a:2380", false},
		"wrong peer URL": {func(w *world) { w.listWith("http://b:2380") }, ConditionMembership, "the data is intact", false},
		"wrong peer URL and a missing key": {func(w *world) {
			w.listWith("http://b:2380")
			w.members[1].keyspace = w.members[1].keyspace[1:]
		}, ConditionChanged, "is missing", true},
		"lost writes": {func(w *world) { w.ev.Demands.NoLoss = true }, ConditionLostWrites, "acknowledged writes were lost", false},
		"lost writes and a missing key": {func(w *world) {
			w.ev.Demands.NoLoss = true
			w.members[1].keyspace = w.members[1].keyspace[1:]
		}, ConditionChanged, "is missing", true},
		"old token": {func(w *world) { w.ev.Identity.OldCluster = 2 }, ConditionReusedID, "--initial-cluster-token", false},
	}
}

func memberCases() map[string]explanationCase {
	const nilPointer = "panic: runtime error: invalid memory address or nil pointer dereference\n"
	first := MemberStatus{Name: "m1", Cluster: 2, Member: 21, Leader: 21}
	return map[string]explanationCase{
		"survivor not stopped": {func(w *world) { w.ev.Runbook.StillOld = []string{"m3"} }, ConditionOldData, "not stopped on m3", true},
		"files replaced":       {func(w *world) { w.ev.Runbook.Unlinked = []string{"m3"} }, ConditionOldData, "deleted database file", true},
		"each member alone": {func(w *world) {
			w.respondWith(first, MemberStatus{Name: "m2", Cluster: 3, Member: 22, Leader: 22})
		}, ConditionSeparate, "its own leader", false},
		"each member alone and empty": {func(w *world) {
			w.respondWith(MemberStatus{Name: "m1", Cluster: 2, Member: 21, Leader: 21, Revision: 2},
				MemberStatus{Name: "m2", Cluster: 3, Member: 22, Leader: 22, Revision: 1})
		}, ConditionEmpty, "every member is empty", true},
		"only the compared cluster is empty": {func(w *world) {
			w.startAt(1)
			w.respondWith(first, MemberStatus{Name: "m2", Cluster: 3, Member: 22, Leader: 22, Revision: 400})
		}, ConditionSeparate, "separate clusters", true},
		"member starts after a failed restore": {func(w *world) {
			log := []string{"m2.log: fatal: discovery failed: " + joinsWithoutData, "runbook.log: Error: no such file"}
			w.respondWith(first, MemberStatus{Name: "m2", Fault: "connection refused", Log: log})
		}, ConditionMemberDown, `"Error: no such file"; m2 started on a data directory without data`, false},
		"a token for each member": {func(w *world) {
			w.respondWith(MemberStatus{Name: "m1", Cluster: 2}, MemberStatus{Name: "m2", Cluster: 3})
		}, ConditionSeparate, "none of them has elected", false},
		"one member on its old directory": {func(w *world) {
			w.respondWith(first, MemberStatus{Name: "m2", Cluster: 1})
		}, ConditionSeparate, "still in use on m2", false},
		"member not started": {func(w *world) {
			w.respondWith(first, MemberStatus{Name: "m2", Fault: "connection refused"})
		}, ConditionMemberDown, "m2 (connection refused)", false},
		"member fails to start": {func(w *world) {
			w.respondWith(first, MemberStatus{Name: "m2", Fault: "connection refused", Log: []string{"m2.log: fatal: no WAL"}})
		}, ConditionMemberDown, "fatal: no WAL", false},
		"panic in a compaction": {func(w *world) {
			w.crashWith(nilPointer + "backend.(*backend).ForceCommit\netcdserver.(*EtcdServer).Compact")
		}, ConditionMemberDown, "removed-compacting.md", false},
		"panic in a permission check": {func(w *world) {
			w.crashWith(nilPointer + "backend.(*baseReadTx).UnsafeRange\nauth.(*authStore).isOpPermitted")
		}, ConditionMemberDown, "auth-store-panic.md", false},
		"unknown panic":          {breakIt: func(w *world) { w.crashWith(nilPointer + "lease.(*lessor).Grant") }},
		"only the runbook fails": {breakIt: func(w *world) { w.ev.Runbook.ExitCode = 3 }},
	}
}

func TestExplanation(t *testing.T) {
	for _, cases := range []map[string]explanationCase{dataCases(), memberCases()} {
		for name, c := range cases {
			t.Run(name, func(t *testing.T) {
				w := newWorld(seeded(3), ordinary)
				w.ev.Runbook = &ExternalRecovery{Program: "restore.sh"}
				c.breakIt(w)
				v := judged(t, w)
				got := cmp.Or(v.Explanation, &Explanation{})
				if v.Outcome != Damaged || got.Condition != c.want || !strings.Contains(got.Text+got.Next, c.says) || (got.Loss != "") != c.loses {
					t.Errorf("got %s with %+v, want a failure with condition %q, %q, and a further loss: %t", v.Outcome, got, c.want, c.says, c.loses)
				}
			})
		}
	}
}

func TestALoggedErrorComesFirstAndSelectsTheNextStep(t *testing.T) {
	down := func(line string) func(*world) {
		return func(w *world) {
			w.respondWith(MemberStatus{Name: "m1", Fault: "connection refused", Log: []string{line}})
		}
	}
	up := func(revision int64, line string) func(*world) {
		return func(w *world) {
			w.startAt(revision)
			w.ev.Runbook.Members = []MemberStatus{{Name: "m1", Log: []string{runbookLog + line}}}
		}
	}
	unrestored := func(line string) func(*world) { // m1 has survived, and the others have started empty
		return func(w *world) {
			log := []string{runbookLog + line, runbookLog + "fatal: discovery failed: bind: address already in use"}
			w.respondWith(MemberStatus{Name: "m1", Cluster: 1, Member: 11, Revision: 900, InBackup: true, Fault: "no first write", Log: log},
				MemberStatus{Name: "m2", Cluster: 2, Member: 21, Leader: 21, Revision: 2, Log: log[:1]})
		}
	}
	moved := func(breakIt func(*world)) func(*world) {
		return func(w *world) {
			w.ev.Runbook.Warnings = []string{MovedToEtcdutl}
			breakIt(w)
		}
	}
	for _, c := range []struct {
		exitCode    int
		breakIt     func(*world)
		start, next string
	}{
		{1, down(runbookLog + `Error: data-dir "d" not empty or could not be read`), `a.sh exited with code 1 after "Error:`, "new data"},
		{127, down(runbookLog + "a.sh: 3: etcdutll: not found"), `a.sh exited with code 127 after "a.sh: 3: etcdutll`, "PATH"},
		{1, down(runbookLog + "Error: something new"), `a.sh exited with code 1 after "Error: something new"`, "printed this error"},
		{1, func(w *world) { w.ev.Runbook.Missing = []string{"m1"} }, "a.sh exited with code 1; no response", "set -x"},
		{0, down("m1.log: flag provided but not defined: -x"), `m1 logged "flag provided`, "this etcd version"},
		{0, up(1, "Error: open b.db: no such file or directory"), `a.sh logged "Error: open b.db`, "Correct this path"},
		{0, up(1, "a.sh: line 3: DRILL_STORE: unbound variable"), `a.sh logged "a.sh: line 3`, "Add --backup-command"},
		{0, up(1, "Error: unhealthy cluster"), "the cluster is empty", "restore succeeds"},
		{1, moved(down(runbookLog + "Error: unknown flag: --data-dir")), NoSuchCommand, "`etcdutl snapshot restore`"},
		{0, moved(func(w *world) { w.startAt(1) }), NoSuchCommand, "`etcdutl snapshot restore`"},
		{1, moved(down(runbookLog + "Error: something new")), "a.sh exited", "printed this error"},
		{0, moved(unrestored("Error: unknown flag: --name")), NoSuchCommand, "`etcdutl snapshot restore`"},
		{0, unrestored("Error: something new"), `a.sh logged "Error: something new"`, "printed this error"},
		{0, unrestored("Error: unhealthy cluster"), "the members form separate clusters", "--initial-cluster-token"},
		{0, moved(func(w *world) { w.ev.Runbook.StillOld = []string{"m1"} }), NoSuchCommand, "instead. Stop every old member"},
		{2, up(7, "Error: unhealthy cluster"), "a.sh exited with code 2", "newest backup"},
	} {
		w := newWorld(seeded(3), ordinary)
		w.ev.Runbook = &ExternalRecovery{Program: "a.sh", ExitCode: c.exitCode}
		c.breakIt(w)
		v := judged(t, w)
		got := v.explained(w.ev).Explanation // a verdict is explained again when it is combined with others
		if !strings.HasPrefix(got.Text, c.start) || strings.Count(got.Text, c.start) != 1 || !strings.Contains(got.Next, c.next) {
			t.Errorf("got %q and %q, want %q first and %q", got.Text, got.Next, c.start, c.next)
		}
	}
}

func TestScenarioIsExplainedByItsFailedHistory(t *testing.T) {
	passed := judged(t, newWorld(seeded(3), ordinary))
	w := newWorld(seeded(3), ordinary)
	w.startAt(7)
	v := CombineHistories(Evidence{Scenario: &Scenario{LastSteps: []string{"step 3", "step 7"}}}, []Verdict{passed, judged(t, w)})
	if passed.Explanation != nil || !v.Explanation.Is(ConditionOtherBackup) || !strings.HasPrefix(v.Explanation.Text, "after step 7: ") {
		t.Errorf("got %+v and %+v, want only an older backup after step 7", passed.Explanation, v.Explanation)
	}
}

func TestLossInTheCrashTestIsNotLeftToTheRecoverysCount(t *testing.T) {
	w := newWorld(seeded(3), ordinary)
	w.ev.Demands.NoLoss = true
	v := Verdict{Outcome: Intact}.With(Afterwards{Verdict: judged(t, w)})
	if !v.Explanation.Is(ConditionLostWrites) || v.Explanation.Loss == "" {
		t.Errorf("got %+v, want lost writes with a loss of their own", v.Explanation)
	}
}

func TestChangedValuesAreNotTakenForADifferentCluster(t *testing.T) {
	old := newWorld(seeded(1), ordinary).history
	for suffix, want := range map[ledger.Key]string{"": "values are binary", "-other": "from a different cluster"} {
		restored := slices.Clone(old)
		for i := range restored {
			restored[i].Key += suffix
			restored[i].Digest += "other"
		}
		text, next := findOrigin(t, old, restored, keyspaceAt(t, restored, afterAllWrites)).describeForeign()
		if !strings.Contains(text+next, want) {
			t.Errorf("keys with the suffix %q: got %q and %q, want %q", suffix, text, next, want)
		}
	}
}
