package backupjob

import (
	"os"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// runDay runs the next day's job, and returns its file and its result.
func (w *world) runDay() (string, report.Result) {
	w.clock = w.clock.Add(24 * time.Hour)
	j := &job{system: w, Dir: w.dir, Policy: w.policy, Timeout: time.Hour}
	j.Options.Folder = w.dir
	w.job = j
	if err := j.run(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	j.verification.report.SchemaVersion = 1
	return j.result.File, j.report(nil).Result()
}

func TestOnlyTheJobAfterADropInRevisionFails(t *testing.T) {
	w := newWorld(newShared(t, backupdir.Policy{Last: 1}), "main", 1)
	expect := func(want report.Result, what string) string {
		t.Helper()
		file, got := w.runDay()
		if _, err := os.Stat(file); got != want || err != nil {
			t.Fatalf("%s: got %s and %v, want %s and a backup", what, got, err, want)
		}
		return file
	}
	var before string
	for day := range int64(7) {
		w.revision += day % 2 // idle on every other day
		before = expect(report.Passed, "a week of daily backups")
	}
	w.revision -= 5 // the number of keys stays the same
	expect(report.Failed, "the drop")
	for range 3 {
		w.revision++
		expect(report.Passed, "after the drop")
	}
	if _, err := os.Stat(before); err != nil || len(w.files()) != 2 {
		t.Errorf("got %v and %v, want the newest backup and the last one before the drop", w.files(), err)
	}
	w.cluster++
	w.revision = 2
	expect(report.Passed, "after a restore with a new cluster ID")
}

func TestLaggingMemberIsNoDrop(t *testing.T) {
	last := backupdir.Backup{Revision: 100, Members: 3, MemberID: 1}
	for name, c := range map[string]struct {
		origin origin
		want   bool
	}{
		"a different member that lags":         {origin{memberID: 2, current: 100}, true},
		"a different member that is cut off":   {origin{memberID: 2, lacksQuorum: true}, true},
		"a different member of a new history":  {origin{memberID: 2, current: 99}, false},
		"a cluster whose revision is unknown":  {origin{memberID: 2}, false},
		"the same member, even without quorum": {origin{memberID: 1, lacksQuorum: true}, false},
	} {
		if got := c.origin.isLagging(last); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
