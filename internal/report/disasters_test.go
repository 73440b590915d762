package report

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestDisasterTable(t *testing.T) {
	failed := func(disaster string, run *verify.ExternalRecovery, findings ...verify.Finding) Report {
		for i := range findings {
			findings[i].Outcome = verify.Damaged
		}
		return Report{
			Spec: Spec{Disaster: disaster}, Folder: "run/" + disaster, Runbook: run,
			Verdict: verify.Verdict{Outcome: verify.Damaged, Findings: findings, FindingCount: len(findings)},
		}
	}
	drills := []Report{
		{Spec: Spec{Disaster: "quorum-killed"}, Verdict: verify.Verdict{Outcome: verify.Intact, Loss: verify.Loss{Writes: 7}}},
		{Spec: Spec{Disaster: "rolling-kill"}, Verdict: verify.Verdict{Outcome: verify.Intact}, Runbook: &verify.ExternalRecovery{WentOn: true}},
		failed("all-killed", nil, verify.Finding{Kind: verify.Dead, Text: "1 of 3 members show the new write"},
			verify.Finding{Kind: verify.Split, Text: "another cluster ID than the other members: m2, m3"}),
		failed("all-wiped", nil, verify.Finding{Kind: verify.StaleID, Text: "runs under cluster ID 1"}),
		failed("one-member", nil, verify.Finding{Kind: verify.Twice, Text: `2 writes applied twice, the first to "a": they overlap`}),
		failed("damaged-backup", nil, verify.Finding{Kind: verify.Changed, Text: "w01 put 1"}),
		failed("cut-backup", nil, verify.Finding{Kind: verify.BadRunbook, Text: "restore.sh ended with code 4"},
			verify.Finding{Kind: verify.Dead, Text: "no leader"}),
		{Spec: Spec{Disaster: "all-stopped"}, Folder: "run/all-stopped", Failure: "no space left"},
	}
	var text strings.Builder
	summary := NewSummary(drills, time.Second, Leftovers{})
	summary.Scenarios = &ScenarioRun{Skipped: []SkippedScenario{{File: "power-lost", Reason: "needs root"}}}
	if err := WriteDisasters(&text, summary); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"quorum-killed PASSED 7 writes", "without a restore all-killed",
		"all-killed FAILED another cluster ID than the other members", "all-wiped FAILED same cluster ID as before",
		"one-member FAILED 2 writes applied twice", "damaged-backup FAILED corrupt backup accepted",
		"cut-backup FAILED restore.sh ended with code 4", "all-stopped NO VERDICT no space left", "power-lost not tested needs root",
		"Report for all-killed: run/all-killed/report.html",
	} {
		if got := strings.Join(strings.Fields(text.String()), " "); !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, text.String())
		}
	}
}

func TestFirstClauseStopsAtEarliestSeparator(t *testing.T) {
	const want = "save.sh exited with code 3"
	for _, rest := range []string{"", ". Without a backup, the recovery was not tested", ", twice: see the log", ": no space. Retry"} {
		if got := firstClause(want + rest); got != want {
			t.Errorf("firstClause(%q) = %q, want %q", want+rest, got, want)
		}
	}
}

func TestMistakeReportsAMissedTarget(t *testing.T) {
	rto := time.Second
	r := Hold(Report{Verdict: verify.Verdict{Outcome: verify.Intact}, RTO: RTO{Complete: true, Total: 5 * time.Second}}, Goals{RTO: &rto})
	if got := MistakeOf(r); !strings.Contains(got, "MISSED") {
		t.Errorf("Mistake() = %q, want the missed target", got)
	}
}
