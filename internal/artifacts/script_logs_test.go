package artifacts

import (
	"os"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestOnlyACleanPassLosesTheScriptsLogs(t *testing.T) {
	for name, c := range map[string]struct {
		verdict verdict.Verdict
		failure string
		removes bool
	}{
		"passed":              {verdict: verdict.Verdict{Outcome: verdict.Intact}, removes: true},
		"a note":              {verdict: verdict.Verdict{Outcome: verdict.Intact, Notes: []string{"a"}}, removes: true},
		"a warning":           {verdict: verdict.Verdict{Outcome: verdict.Intact, Hazards: []verdict.Finding{{Text: "a"}}}},
		"an accepted finding": {verdict: verdict.Verdict{Outcome: verdict.Intact, Known: []verdict.AcceptedFinding{{}}}},
		"failed":              {verdict: verdict.Verdict{Outcome: verdict.Damaged}},
		"no verdict":          {verdict: verdict.Verdict{Outcome: verdict.Intact}, failure: "interrupted"},
	} {
		f := Folder(t.TempDir())
		logs := []string{f.RunbookLog(), f.BackupLog(), f.RestoreLog()}
		for _, log := range logs {
			if err := os.WriteFile(log, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 { // a missing log is no error
			if err := f.RemoveNeedlessLogs(report.Report{Verdict: c.verdict, Failure: c.failure}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		for _, log := range logs {
			if exists(log) == c.removes {
				t.Errorf("%s: %s exists: %t", name, log, c.removes)
			}
		}
	}
}
