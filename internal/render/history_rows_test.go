package render_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// asTest returns the history entry for the drill as a run of the test, some hours after noon.
func asTest(r report.Report, test report.Test, hours int) render.RunSummary {
	r.Test = test
	r.Folder = ".drill/" + strings.Repeat("r", hours+1)
	r.Execution.StartedAt = noon().Add(time.Duration(hours) * time.Hour)
	return render.SummaryOf(report.Completed(r))
}

// checkOf returns the drill as the check of a backup that is two hours old.
func checkOf(r report.Report, path, digest string) report.Report {
	r.Backup = &report.Backup{Given: path, AgeSince: r.Phases[0].StartedAt.Add(-2 * time.Hour), AgeSource: report.AgeFromName}
	r.Digests.Database = digest
	return r
}

func TestPageDescribesEachTest(t *testing.T) {
	lossy := intactDrill()
	lossy.Verdict.Loss = verdict.Loss{Writes: 28, Window: 3 * time.Second}
	unrecovered := damagedDrill()
	unrecovered.RTO = report.RTO{AtLeast: 45 * time.Second}
	rejected := checkOf(damagedDrill(), "a.db", "aaaa")
	rejected.Phases = nil
	rejected.Backup.AgeSince = noon().Add(-2 * time.Hour)
	waived := intactDrill()
	waived.Verdict.Checks = []verdict.Result{{Check: verdict.CheckFence, State: verdict.Waived, Reason: "it had one member"}}
	revealing := damagedDrill()
	revealing.Verdict.Findings = []verdict.Finding{{
		Kind: verdict.Missing, Outcome: verdict.Damaged, Text: `m1 lacks the key "/payroll. B\"/payroll". Restore it` + "\nhunter2",
	}}
	revealing.Notes = []string{"the backup is 3 days old. Use --rpo 25h", problem.Output(io.EOF, "hunter2").Error()}
	rehearsal := report.Test{Members: "3"}
	for name, c := range map[string]struct {
		runs     []render.RunSummary
		want     []string
		unwanted []string
	}{
		"a corrupt backup, and a different one that passes": {
			runs: []render.RunSummary{
				asTest(checkOf(damagedDrill(), "a.db", "aaaa"), report.Test{Source: "/a.db"}, 0),
				asTest(checkOf(intactDrill(), "b.db", "bbbb"), report.Test{Source: "/b.db"}, 1),
			},
			want: []string{
				"<strong>FAILED", "1 of 2 tests passed, 1 failed", "a.db", ">2h", "What a pass proves", "the backup was restored", "b.db",
				"aaaa", "bbbb",
			},
			unwanted: []string{"similar", "retire", "Identical backups", "<tfoot>", "Not counted", "verified"},
		},
		"a backup and a rehearsal": {
			runs:     []render.RunSummary{asTest(checkOf(intactDrill(), "b.db", ""), report.Test{}, 0), asTest(lossy, rehearsal, 1)},
			want:     []string{"The data was generated", "(test 2)"},
			unwanted: []string{"own backups were not tested"},
		},
		"only a rehearsal": {
			runs: []render.RunSummary{asTest(lossy, rehearsal, 0)},
			want: []string{"28 writes (last 3", "Your own backups were not tested"},
		},
		"a recovery that never ends": {
			runs: []render.RunSummary{asTest(unrecovered, rehearsal, 0)},
			want: []string{"not recovered after 45"},
		},
		"a backup that was rejected at once": {runs: []render.RunSummary{asTest(rejected, report.Test{}, 0)}, want: []string{"a.db", ">2h"}},
		"an interrupted run": {
			runs:     []render.RunSummary{asTest(report.Report{Failure: "context canceled", Stopped: "interrupted"}, rehearsal, 0)},
			want:     []string{"before it had a result: interrupted"},
			unwanted: []string{"context canceled"},
		},
		"a finding with a key, a program's output and a remedy": {
			runs:     []render.RunSummary{asTest(revealing, rehearsal, 0), asTest(revealing, rehearsal, 1)},
			want:     []string{"m1 lacks the key", "Earlier result", "The backup is 3 days old"},
			unwanted: []string{"payroll", "hunter2", "--rpo", "Restore it"},
		},
		"a waived check": {
			runs:     []render.RunSummary{asTest(waived, rehearsal, 0)},
			want:     []string{"Not checked, because it had one member: Does the recovered cluster reject a member of the old cluster?"},
			unwanted: []string{"aived", "fencing"},
		},
		"one measurement in two runs": {
			runs:     []render.RunSummary{asTest(unrecovered, rehearsal, 0), asTest(intactDrill(), rehearsal, 1)},
			want:     []string{"<strong>PASSED", "Earlier result: FAILED on", "All runs of this test: 1 of 2 passed, 1 failed", "<h2>Results"},
			unwanted: []string{"<circle", "retire"},
		},
	} {
		checkBody(t, name, historyPage(t, c.runs...), c.want, c.unwanted)
	}
}

// checkBody checks that a page's body has the wanted texts in order, and none of the others.
func checkBody(t *testing.T, name, page string, want, unwanted []string) {
	t.Helper()
	_, body, _ := strings.Cut(page, "<body")
	if !inOrder(want...).MatchString(body) {
		t.Errorf("%s: want %q in:\n%s", name, want, body)
	}
	for _, text := range unwanted {
		if strings.Contains(body, text) {
			t.Errorf("%s: got %q in:\n%s", name, text, body)
		}
	}
}

func TestPageQualifiesTheChecksOfBackups(t *testing.T) {
	check := func(name, digest string, change func(*report.Report)) render.RunSummary {
		r := checkOf(intactDrill(), name+".db", digest)
		change(&r)
		return asTest(report.EvaluateTargets(r, report.Goals{RPO: new(time.Hour)}), report.Test{Name: name}, 0)
	}
	unchanged := func(*report.Report) {}
	missing := asTest(report.Report{Kind: report.KindCheck, Failure: "no such file"}, report.Test{Name: "z", Partial: true}, 1)
	for name, c := range map[string]struct {
		runs []render.RunSummary
		want []string
	}{
		"a backup that only the user's code reads": {
			runs: []render.RunSummary{check("a", "", func(r *report.Report) { r.Backup.Unread = true })},
			want: []string{"keys were not compared", "restored backup is unknown", "What a pass proves", "unknown which backup"},
		},
		"deltas": {
			runs: []render.RunSummary{check("a", "", func(r *report.Report) { r.Backup.LaterRevisions, r.Backup.UnverifiedKeys = 7, 2 })},
			want: []string{"Not verified: 7 revisions", "2 keys", "What a pass proves", "changes themselves were not verified"},
		},
		"one backup under two names": {
			runs: []render.RunSummary{
				check("a", "aaaa", unchanged), check("b", "", unchanged), check("c", "aaaa", unchanged), check("d", "", unchanged),
			},
			want: []string{"the same SHA-256 (tests 1, 3)", "</header>"},
		},
		"doubtful measurements": {
			runs: []render.RunSummary{check("a", "", func(r *report.Report) {
				r.Backup.AgeSource = report.AgeFromModified
				r.Runtime.Overloaded = "overloaded"
			})},
			want: []string{"* <span", "†</td>", "<tfoot>", "copying can reset", "overloaded", "</tfoot>"},
		},
		"a missed target, and a test that could not start": {
			runs: []render.RunSummary{check("a", "", unchanged), missing},
			want: []string{
				`<b class="missed">2h`, `<span class="limit">(max. 1h)`, `"data lost">not measured`, "<b>RPO 1h", "(test 1)",
				"nothing was measured: test 2.",
			},
		},
	} {
		_, body, _ := strings.Cut(historyPage(t, c.runs...), "<body")
		if !inOrder(c.want...).MatchString(body) {
			t.Errorf("%s: want %q in:\n%s", name, c.want, body)
		}
	}
}

func TestTargetOfATestThatDidNotRunIsNotMet(t *testing.T) {
	goals := report.Goals{RTO: new(time.Hour)}
	planned := report.Report{Kind: report.KindRehearsal, Test: report.Test{Disaster: "all-wiped"}, Failure: "not run"}
	runs := []render.RunSummary{asTest(report.EvaluateTargets(intactDrill(), goals), report.Test{Disaster: "all-killed"}, 0)}
	h := render.NewHistory(".drill", 0, runs, report.EvaluateTargets(planned, goals))
	page := rendered(t, func(w io.Writer) error { return render.WriteHistoryHTML(w, h) })
	if want := inOrder("<strong>NO VERDICT", ">NOT RUN<", ">INCOMPLETE<", "met in 1 of 2 tests", "(tests 1, 2)"); !want.MatchString(page) {
		t.Errorf("want %s in:\n%s", want, page)
	}
}

func TestPageDeniesNoTargetOfATestThatDidNotStart(t *testing.T) {
	rejected := report.Report{Kind: report.KindCheck, Failure: "no such file"}
	runs := []render.RunSummary{asTest(intactDrill(), report.Test{Disaster: "all-killed"}, 0), asTest(rejected, report.Test{Partial: true}, 1)}
	page := rendered(t, func(w io.Writer) error { return render.WriteHistoryHTML(w, render.NewHistory(".drill", 0, runs)) })
	if strings.Contains(page, "No targets were set") || !strings.Contains(page, "because nothing was measured") {
		t.Errorf("want only the test that measured nothing in:\n%s", page)
	}
}

func TestOnlyARepetitionReplacesARun(t *testing.T) {
	piped := report.Test{Source: report.SourcePipe}
	file := report.Test{Source: "/b.db"}
	rejected := report.Report{Kind: report.KindCheck, Failure: "no such file"}
	for name, c := range map[string]struct {
		earlier render.RunSummary
		later   report.Test
		want    report.Result
	}{
		"the same file":                 {asTest(checkOf(damagedDrill(), "b.db", "aaaa"), file, 0), file, report.Passed},
		"a run of an earlier release":   {asTest(checkOf(damagedDrill(), "b.db", "bbbb"), report.Test{}, 0), file, report.Failed},
		"two runs of earlier releases":  {asTest(checkOf(damagedDrill(), "b.db", "bbbb"), report.Test{}, 0), report.Test{}, report.Failed},
		"the same backup from a pipe":   {asTest(checkOf(damagedDrill(), "-", "bbbb"), piped, 0), piped, report.Passed},
		"another backup from a pipe":    {asTest(checkOf(damagedDrill(), "-", "aaaa"), piped, 0), piped, report.Failed},
		"a failure at the same time":    {asTest(checkOf(damagedDrill(), "b.db", "aaaa"), file, 1), file, report.Failed},
		"a corrected command line":      {asTest(rejected, report.Test{Partial: true}, 0), file, report.Passed},
		"a backup that was missing":     {asTest(rejected, report.Test{Partial: true, Source: "/b.db"}, 0), file, report.Passed},
		"a backup that is still absent": {asTest(rejected, report.Test{Partial: true, Source: "/a.db"}, 0), file, report.NoVerdict},
	} {
		h := render.NewHistory(".drill", 0, []render.RunSummary{c.earlier, asTest(checkOf(intactDrill(), "b.db", "bbbb"), c.later, 1)})
		if h.Result != c.want {
			t.Errorf("%s: got %s, want %s:\n%s", name, h.Result, c.want, rendered(t, func(w io.Writer) error { return render.WriteHistory(w, h) }))
		}
	}
}

func TestBackupOfADifferentClusterIsADifferentTest(t *testing.T) {
	for name, c := range map[string]struct {
		name           string
		earlier, later []identity.MemberID
		want           report.Result
	}{
		"no member in common":  {earlier: []identity.MemberID{1, 2}, later: []identity.MemberID{3}, want: report.Failed},
		"a replaced member":    {earlier: []identity.MemberID{1, 2}, later: []identity.MemberID{2, 3}, want: report.Passed},
		"an unreadable backup": {later: []identity.MemberID{3}, want: report.Passed},
		"the same name":        {name: "orders", earlier: []identity.MemberID{1}, later: []identity.MemberID{3}, want: report.Passed},
	} {
		earlier, later := checkOf(damagedDrill(), "b.db", ""), checkOf(intactDrill(), "b.db", "")
		earlier.Backup.Members = c.earlier
		later.Backup.Members = c.later
		test := report.Test{Name: c.name, Source: "/b.db"}
		if h := render.NewHistory(".drill", 0, []render.RunSummary{asTest(earlier, test, 0), asTest(later, test, 1)}); h.Result != c.want {
			t.Errorf("%s: got %s, want %s", name, h.Result, c.want)
		}
	}
}
