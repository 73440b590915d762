package artifacts

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestAHistoryHasTheRunsOfEachRelease(t *testing.T) {
	dir := t.TempDir()
	for _, release := range []string{"0efc070", "c787beb", "a24684d"} {
		if err := os.Rename(extract(t, release), filepath.Join(dir, release)); err != nil {
			t.Fatal(err)
		}
	}
	history, err := History(dir)
	if err != nil {
		t.Fatal(err)
	}
	results := map[report.Result]int{}
	for _, run := range history.Runs {
		results[run.Result]++
		if run.At.IsZero() || run.Test == "" {
			t.Errorf("%+v", run)
		}
	}
	if want := map[report.Result]int{report.Passed: 6, report.Failed: 7, report.NoVerdict: 1}; !reflect.DeepEqual(results, want) {
		t.Errorf("got %v, want %v", results, want)
	}
}

func TestAHistoryOutlivesItsEvidence(t *testing.T) {
	dir := t.TempDir()
	own := filepath.Join(extract(t, "a24684d"), "own")
	stored, err := Folder(own).readReport()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(own, filepath.Join(dir, stored.RunID)); err != nil {
		t.Fatal(err)
	}
	before, err := History(dir)
	if err != nil {
		t.Fatal(err)
	}
	pruned, err := Prune(dir, time.Now().Add(time.Hour), false)
	if err != nil || pruned.Folders != 1 {
		t.Errorf("pruned %+v, %v", pruned, err)
	}
	after, err := History(dir)
	if err != nil || !reflect.DeepEqual(after.Runs, before.Runs) || after.Size > 20<<10 {
		t.Errorf("%d bytes are left, %v:\n%+v, before\n%+v", after.Size, err, after.Runs, before.Runs)
	}
	if pruned, err := Prune(dir, time.Now().Add(time.Hour), false); err != nil || pruned.Folders != 0 {
		t.Errorf("pruned again: %+v, %v", pruned, err)
	}
}

func TestAHistoryNamesWhatFell(t *testing.T) {
	night := func(day int, given string, secrets, namespaces int64) report.RunSummary {
		return report.Report{
			Phases: []report.Phase{{StartedAt: time.Date(2026, 12, day, 3, 0, 0, 0, time.UTC)}},
			Backup: &report.Backup{Given: given, Inside: "x.db", Keys: 1000, Kubernetes: &ledger.Kubernetes{Resources: []ledger.Resource{
				{Name: "secrets", Objects: secrets}, {Name: "namespaces", Objects: namespaces}, {Name: "events", Objects: 100 / int64(day)},
			}}},
		}.Past()
	}
	history := report.NewHistory("", 0, []report.RunSummary{
		night(3, "/a", 37, 4), night(1, "/a", 410, 5), night(2, "/a", 412, 5), night(2, "/b", 1, 1),
	})
	last := history.Runs[3]
	if want := []string{"namespaces: 5 → 4", "secrets: 412 → 37"}; !reflect.DeepEqual(last.Fell, want) {
		t.Errorf("got %q, want %q", last.Fell, want)
	}
	for _, run := range history.Runs[:3] {
		if len(run.Fell) > 0 {
			t.Errorf("%+v", run)
		}
	}
}
