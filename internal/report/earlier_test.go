package report_test

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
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
