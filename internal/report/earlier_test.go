package report_test

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// Earlier releases preferred the modification time to a timestamp in the name that was less than 14 hours older.
func TestStoredRunKeepsItsAge(t *testing.T) {
	r := backupCheck()
	r.Backup.Named = begin().Add(-12 * time.Hour)
	r.Backup.Modified = begin().Add(-time.Minute)
	r.Backup.Saved = r.Backup.Modified
	if age, unknown := report.BackupAge(report.Completed(r)); age != time.Minute || unknown != "" {
		t.Errorf("got %s, %q, want %v and %q", age, unknown, time.Minute, "")
	}
}

func TestKindOfEarlierRunsThatEndedEarly(t *testing.T) {
	for title, want := range map[string]report.Kind{
		"3 members, all killed, recovered by people (attempted, not completed)": report.KindGameDay,
		"3 members, all killed, recovered by r.sh (attempted, not completed)":   report.KindRunbook,
		"backup etcd.db, not restored":                                          report.KindCheck,
		"/backups/etcd.db":                                                      report.KindCheck,
		"rehearse":                                                              report.KindRehearsal,
		"observe":                                                               report.KindObserve,
	} {
		if got := report.Completed(report.Report{Title: title}).Kind; got != want {
			t.Errorf("%s: got %s, want %s", title, got, want)
		}
	}
}

func TestEarlierScenarioGetsItsPositions(t *testing.T) {
	r := report.Report{Scenario: &report.Scenario{}}
	for label, want := range map[string]int{"history 2": 2, "m1 in history 3": 3, "m1": 0} {
		ofResult, ofClaim := report.HistoryOfResult(verdict.Result{Subject: label}), report.HistoryOfClaim(verdict.Claim{History: label})
		if ofResult != want || ofClaim != want {
			t.Errorf("%s: got the histories %d and %d, want %d", label, ofResult, ofClaim, want)
		}
	}
	for step, want := range map[string]bool{"step 2 (kill: m1)": true, "after step 2 (kill: m1)": false, "before its first step": false} {
		r.FailureParts = problem.Parts{Step: step}
		if got := report.Completed(r).FailureParts.InStep; got != want {
			t.Errorf("%s: got %t, want %t", step, got, want)
		}
	}
}

func TestEarlierTitleGetsItsParts(t *testing.T) {
	backup := &report.Backup{Given: "/b/a.db", RestorePoint: 7}
	const file = "/b/a.db, age unknown, revision 7"
	for _, c := range []struct {
		r    report.Report
		want report.TitleParts
	}{
		{
			report.Report{Backup: backup, Title: "backup " + file + ", restore attempted as 3 members by r.sh on etcd 3.7, TLS"},
			report.TitleParts{
				Subject: "backup " + file, File: file, Action: report.ActionRestoreAttempted, Members: 3, Runbook: "r.sh",
				Settings: " on etcd 3.7, TLS",
			},
		},
		{
			report.Report{Backup: backup, Title: "backup a, restored as b, restored as a cluster of its original size"},
			report.TitleParts{Subject: "backup a, restored as b", Action: report.ActionRestored},
		},
		{
			report.Report{Backup: backup, Title: "backup a.db, not compared"},
			report.TitleParts{Subject: "backup a.db", Action: report.ActionNotCompared},
		},
		{
			report.Report{Scenario: &report.Scenario{}, Title: "scenario with 3 steps (attempted, not completed)"},
			report.TitleParts{Subject: "scenario with 3 steps", Unnamed: true, NotCompleted: true},
		},
		{
			report.Report{Spec: report.Spec{Disaster: "all-wiped"}, Title: "all-wiped: all data is lost; recovered by r.sh"},
			report.TitleParts{Subject: "all-wiped: all data is lost; recovered by r.sh", Disaster: "all data is lost"},
		},
		{report.Report{Title: "3 members, all killed"}, report.TitleParts{}},
	} {
		if got := report.Completed(c.r); got.TitleParts != c.want || got.Title != c.r.Title {
			t.Errorf("%s: got %q with %#v, want %#v", c.r.Title, got.Title, got.TitleParts, c.want)
		}
	}
}
