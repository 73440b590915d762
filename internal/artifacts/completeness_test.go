package artifacts

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// A run in format 6 has no inventory of its report, so only the rest of the run can show that something is missing.
func TestReleasedRunsDoNotPassWithoutAPart(t *testing.T) {
	released := extract(t, "f6d0a690")
	withoutTargets := func(r *report.Report) { r.Targets = nil }
	for name, c := range map[string]struct {
		run    string
		remove string // file names
		change func(*report.Report)
	}{
		"the report of a scenario":      {run: "scenario-failed", remove: "report.json"},
		"every report of a scenario":    {run: "scenario-app", remove: "report.json junit.xml"},
		"every report of a rehearsal":   {run: "lost", remove: "report.json junit.xml"},
		"every report of a check":       {run: "own", remove: "report.json junit.xml"},
		"a target that junit.xml has":   {run: "lost", change: withoutTargets},
		"a target that the file has":    {run: "scenario-failed", remove: "junit.xml", change: withoutTargets},
		"a target and the file":         {run: "scenario-failed", remove: "junit.xml scenario.yaml", change: withoutTargets},
		"a step that the event log has": {run: "scenario", change: func(r *report.Report) { r.Scenario.Steps = r.Scenario.Steps[1:] }},
	} {
		t.Run(name, func(t *testing.T) {
			f := Folder(t.TempDir())
			if err := os.CopyFS(string(f), os.DirFS(filepath.Join(released, c.run))); err != nil {
				t.Fatal(err)
			}
			if c.change != nil {
				changeReport(t, f, c.change)
			}
			for file := range strings.FieldsSeq(c.remove) {
				if err := os.Remove(filepath.Join(string(f), file)); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := JudgeAgain(string(f)); err != nil || got.Report.Result() != report.NoVerdict || got.Report.Failure == "" {
				t.Errorf("got %s with the failure %q and the error %v, want no verdict", got.Report.Result(), got.Report.Failure, err)
			}
		})
	}
	t.Run("a write of a history that was discarded", func(t *testing.T) {
		f := Folder(t.TempDir())
		if err := os.CopyFS(string(f), os.DirFS(filepath.Join(released, "scenario"))); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(f.ScenarioHistory(2).Ledger())
		_, rest, _ := bytes.Cut(text, []byte("\n"))
		if err := errors.Join(err, os.WriteFile(f.ScenarioHistory(2).Ledger(), rest, 0o600)); err != nil {
			t.Fatal(err)
		}
		if got, err := JudgeAgain(string(f)); err != nil || got.Report.Result() != report.NoVerdict {
			t.Errorf("got %s with the error %v, want no verdict", got.Report.Result(), err)
		}
	})
	t.Run("a history has no report of its own", func(t *testing.T) {
		for _, history := range []string{"scenario/history-2", "scenario-app/history-1"} {
			if got, err := JudgeAgain(filepath.Join(released, history)); err != nil || got.Report.Result() != report.Passed {
				t.Errorf("%s: got %s with the failure %q and the error %v", history, got.Report.Result(), got.Report.Failure, err)
			}
		}
	})
}

func changeReport(t *testing.T, f Folder, change func(*report.Report)) {
	t.Helper()
	r, err := f.readReport()
	if err != nil {
		t.Fatal(err)
	}
	change(&r)
	if err := WriteJSON(f.report(), r); err != nil {
		t.Fatal(err)
	}
}
