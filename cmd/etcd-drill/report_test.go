package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestLatestRunIsChosenByStartTime uses copied run directories, whose modification times are meaningless.
func TestLatestRunIsChosenByStartTime(t *testing.T) {
	t.Parallel()
	const early, late = `{"at":"2026-12-20T00:00:00Z","event":"opened"}`, `{"at":"2026-12-21T00:00:00Z","event":"opened"}`
	for name, c := range map[string]struct {
		last map[string]string // files of the latest run
		want string
	}{
		"a run": {map[string]string{"events.jsonl": late, "report.json": "no report"}, "last/report.json: "},
		"a comparison": {
			map[string]string{"routes/restart/events.jsonl": late, "routes/restart/report.json": "", "comparison.json": ""}, "last/routes/restart",
		},
		"unfinished": {map[string]string{"events.jsonl": late}, "last, has no result"},
	} {
		proc := newProcess(t)
		files := map[string]string{"first/events.jsonl": early, "first/report.json": ""}
		for file, text := range c.last {
			files["last/"+file] = text
		}
		for file, text := range files {
			path := filepath.Join(proc.runsDir(), file)
			at := time.Now()
			if strings.HasPrefix(file, "last") {
				at = at.Add(-time.Hour)
			}
			err := os.MkdirAll(filepath.Dir(path), 0o700)
			if err == nil {
				err = os.WriteFile(path, []byte(text), 0o600)
			}
			if err == nil {
				err = os.Chtimes(path, at, at)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := execute(proc, "report"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestLatestRunCanBeAnAudit(t *testing.T) {
	t.Parallel()
	dir := planDir(t, map[string]string{"plan.yaml": "check: {orders: {backup: missing.db}}"})
	runAudit(t, dir, nil, exitNoVerdict, "plan.yaml")
	cmd := program(t, "report")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != exitNoVerdict || !strings.Contains(string(out), "orders") {
		t.Errorf("got %v, want the audit's result:\n%s", err, out)
	}
}
