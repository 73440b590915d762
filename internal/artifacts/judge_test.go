package artifacts

import (
	"errors"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestIncidentsAreReproducedFromEvidence(t *testing.T) {
	damaged := func(kind verify.Kind) []verify.Finding {
		return []verify.Finding{{Kind: kind, Outcome: verify.Damaged, Text: "observed"}}
	}
	tests := []struct {
		incident verify.Incident
		outcome  verify.Outcome
		kinds    []verify.Kind
	}{
		{verify.Incident{Kind: verify.IncidentBackupFailed, Text: "exit code 3"}, verify.Damaged, []verify.Kind{verify.BadBackup}},
		{verify.Incident{Kind: verify.IncidentBadBackup, Text: "checksum mismatch"}, verify.Damaged, []verify.Kind{verify.BadSource}},
		{verify.Incident{Kind: verify.IncidentDatabasesDiffer, Text: "m1 and m2"}, verify.Inconclusive, []verify.Kind{verify.Diverged}},
		{verify.Incident{Kind: verify.IncidentSurvivorFailed, Text: "no snapshot"}, verify.Damaged, []verify.Kind{verify.Helpless}},
		{
			verify.Incident{Kind: verify.IncidentNotServing, Findings: damaged(verify.Dead), Recovery: &verify.ExternalRecovery{ExitCode: 1}},
			verify.Damaged, []verify.Kind{verify.BadRunbook, verify.Dead},
		},
		{
			verify.Incident{Kind: verify.IncidentSplit, Recovery: &verify.ExternalRecovery{Elsewhere: []string{"m3"}}},
			verify.Damaged, []verify.Kind{verify.Split},
		},
		{verify.Incident{Kind: verify.IncidentMemberExited, Findings: damaged(verify.Ended)}, verify.Damaged, []verify.Kind{verify.Ended}},
		{
			verify.Incident{Kind: verify.IncidentMemberExited, Findings: []verify.Finding{verify.ExitFinding("m1", "out of memory", true)}},
			verify.Inconclusive, []verify.Kind{verify.Ended},
		},
		{
			verify.Incident{Kind: verify.IncidentUncompacted, Findings: damaged(verify.Uncompacted)},
			verify.Damaged, []verify.Kind{verify.Uncompacted},
		},
		{
			verify.Incident{Kind: verify.IncidentInconsistent, Findings: damaged(verify.Inconsistent)},
			verify.Damaged, []verify.Kind{verify.Inconsistent},
		},
	}
	for _, tt := range tests {
		t.Run(string(tt.incident.Kind), func(t *testing.T) {
			f := Folder(t.TempDir())
			verdict, err := f.RecordIncident(tt.incident, "")
			if err != nil {
				t.Fatal(err)
			}
			if got := findingKinds(verdict); verdict.Outcome != tt.outcome || !slices.Equal(got, tt.kinds) {
				t.Errorf("got %s with %v, want %s with %v", verdict.Outcome, got, tt.outcome, tt.kinds)
			}
			expectReproduced(t, f, verdict)
		})
	}
}

func TestIncidentAfterComparisonKeepsItsFindings(t *testing.T) {
	f := minimalRun(t)
	before, err := f.JudgeAndStore("")
	if err != nil {
		t.Fatal(err)
	}
	exit := verify.Incident{Kind: verify.IncidentMemberExited, Findings: []verify.Finding{verify.ExitFinding("m1", "panic", false)}}
	verdict, err := f.RecordIncident(exit, "")
	if err != nil {
		t.Fatal(err)
	}
	want := append([]verify.Kind{verify.Ended}, findingKinds(before)...)
	if got := findingKinds(verdict); verdict.Outcome != verify.Damaged || !slices.Equal(got, want) {
		t.Errorf("got %s with %v, want damaged with %v", verdict.Outcome, got, want)
	}
	expectReproduced(t, f, verdict)
}

// RecordCrashTest combines two verdicts instead of judging the evidence again. The result must be the same.
func TestCrashTestVerdictIsReproduced(t *testing.T) {
	exit := verify.Incident{Kind: verify.IncidentMemberExited, Findings: []verify.Finding{verify.ExitFinding("m1", "panic", false)}}
	for name, incidents := range map[string][]verify.Incident{"no incident": nil, "incident": {exit}} {
		t.Run(name, func(t *testing.T) {
			f := minimalRun(t)
			before, err := f.JudgeAndStore("")
			if err != nil {
				t.Fatal(err)
			}
			for _, incident := range incidents {
				if before, err = f.RecordIncident(incident, ""); err != nil {
					t.Fatal(err)
				}
			}
			expectCrashTestReproduced(t, f, before)
		})
	}
}

func expectCrashTestReproduced(t *testing.T, f Folder, before verify.Verdict) {
	if err := os.Mkdir(string(f.CrashTest()), 0o700); err != nil {
		t.Fatal(err)
	}
	lost := verify.Incident{Kind: verify.IncidentNotServing, Findings: []verify.Finding{{Kind: verify.Lost, Outcome: verify.Damaged}}}
	crashTest, err := f.CrashTest().RecordIncident(lost, "")
	if err != nil {
		t.Fatal(err)
	}
	verdict, err := f.RecordCrashTest(before, crashTest, "")
	if err != nil || verdict.Outcome != verify.Damaged {
		t.Fatalf("got %s, %v; want damaged", verdict.Outcome, err)
	}
	expectReproduced(t, f, verdict)

	if err := os.RemoveAll(string(f.CrashTest())); err != nil {
		t.Fatal(err)
	}
	if _, err := JudgeAgain(string(f)); !errors.Is(err, ErrNoDrill) {
		t.Errorf("without the crash test's evidence: got %v, want ErrNoDrill", err)
	}
}

func TestInterruptionsAreReproduced(t *testing.T) {
	f := Folder(t.TempDir())
	empty := verify.Leftover{Start: verify.Ending{Kind: verify.Empty}}
	verdict, err := f.RecordInterruptions(nil, []verify.Interruption{{Leftovers: []verify.Leftover{empty}}})
	if err != nil || verdict.Outcome != verify.Damaged {
		t.Fatalf("got %s, %v; want damaged", verdict.Outcome, err)
	}
	expectReproduced(t, f, verdict)

	if err := os.Remove(f.Evidence()); err != nil {
		t.Fatal(err)
	}
	if result, err := JudgeAgain(string(f)); err != nil || !reflect.DeepEqual(result.Report.Verdict, verdict) {
		t.Errorf("as format 3: got %+v, %v; want %+v", result.Report.Verdict, err, verdict)
	}
}

func TestStoredVerdictIsIgnoredSinceFormat4(t *testing.T) {
	f := minimalRun(t)
	if err := errors.Join(f.WriteEvidence(verify.Evidence{Members: 3}), f.writeVerdict(verify.Verdict{Outcome: verify.Damaged})); err != nil {
		t.Fatal(err)
	}
	if result, err := JudgeAgain(string(f)); err != nil || result.Report.Verdict.Outcome != verify.Inconclusive {
		t.Errorf("got %s, %v; want inconclusive, as the evidence shows", result.Report.Verdict.Outcome, err)
	}
}

// expectReproduced deletes verdict.json and checks that the stored evidence yields the same verdict.
func expectReproduced(t *testing.T, f Folder, want verify.Verdict) {
	t.Helper()
	if err := os.Remove(f.verdict()); err != nil {
		t.Fatal(err)
	}
	result, err := JudgeAgain(string(f))
	if err != nil || result.Early || !reflect.DeepEqual(result.Report.Verdict, want) {
		t.Errorf("got %+v, %v; want %+v", result.Report.Verdict, err, want)
	}
}

func findingKinds(verdict verify.Verdict) []verify.Kind {
	var kinds []verify.Kind
	for _, finding := range verdict.Findings {
		kinds = append(kinds, finding.Kind)
	}
	return kinds
}
