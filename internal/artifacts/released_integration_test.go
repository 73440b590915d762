//go:build integration

package artifacts

import (
	"encoding/json"
	"errors"
	"html"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// releasedResults returns the result of each stored run, by release.
func releasedResults() map[string]map[string]report.Result {
	results := resultsBeforeScenarios()
	maps.Copy(results, resultsSinceScenarios())
	return results
}

// resultsBeforeScenarios covers the evidence formats up to 5.
func resultsBeforeScenarios() map[string]map[string]report.Result {
	return map[string]map[string]report.Result{
		"0efc070": {
			"passed": report.Passed, "late": report.Failed, "canary": report.Failed, "refused": report.Failed, "interrupted": report.NoVerdict,
		},
		"c787beb": {"passed": report.Passed, "late": report.Failed, "own": report.Passed, "refused": report.Failed},
		"a24684d": {"lost": report.Failed, "own": report.Passed, "refused": report.Failed},
		"14a0c9d3": {
			"passed":   report.Passed,
			"own":      report.Passed,
			"observed": report.Passed,
			"lost":     report.Failed,
			"refused":  report.Failed,
		},
		"ca862fa3": {"passed": report.Passed, "own": report.Passed, "lost": report.Failed, "refused": report.Failed},
		"2a7829e9": {
			"passed":   report.Passed,
			"own":      report.Passed,
			"replayed": report.Passed,
			"backup":   report.Passed,
			"lost":     report.Failed,
			"refused":  report.Failed,
		},
		"65e0019c": {
			"passed":        report.Passed,
			"own":           report.Passed,
			"backup":        report.Passed,
			"app":           report.Passed,
			"crash-point":   report.Passed,
			"lost":          report.Failed,
			"refused":       report.Failed,
			"app-stale":     report.Failed,
			"upload-failed": report.NoVerdict,
		},
	}
}

// resultsSinceScenarios covers the evidence formats from 6 on.
func resultsSinceScenarios() map[string]map[string]report.Result {
	return map[string]map[string]report.Result{
		"f6d0a690": {
			"passed":          report.Passed,
			"own":             report.Passed,
			"scenario":        report.Passed,
			"scenario-app":    report.Passed,
			"lost":            report.Failed,
			"refused":         report.Failed,
			"scenario-failed": report.Failed,
		},
		"c9c376e5": {
			"passed":          report.Passed,
			"own":             report.Passed,
			"failover":        report.Passed,
			"scenario":        report.Passed,
			"scenario-quota":  report.Passed,
			"scenario-app":    report.Passed,
			"protocol":        report.Passed,
			"refused":         report.Failed,
			"scenario-failed": report.Failed,
		},
		"800cdebb": {
			"passed":           report.Passed,
			"own":              report.Passed,
			"upgrade":          report.Passed,
			"upgrade-restored": report.Passed,
			"scenario-alarm":   report.Passed,
			"scenario-profile": report.Passed,
			"refused":          report.Failed,
			"scenario-failed":  report.Failed,
			"protocol":         report.NoVerdict,
		},
		"8ab39fbd": {
			"passed":          report.Passed,
			"own":             report.Passed,
			"commands":        report.Passed,
			"refused":         report.Failed,
			"scenario-failed": report.Failed,
			"commands-failed": report.Failed,
			"tool-failed":     report.Failed,
		},
		"3d4243b6": {
			"passed":           report.Passed,
			"mistakes":         report.Passed,
			"deltas":           report.Passed,
			"rewound":          report.Passed,
			"corrupt-accepted": report.Passed, // its restore skipped the hash check, which is only a warning in format 10
			"mistake-failed":   report.Failed,
			"commands-failed":  report.Failed,
		},
		"50afe0b1": {"passed": report.Passed, "runbook": report.Passed, "token-known": report.Passed, "token-failed": report.Failed},
		"b3a4b54e": {
			"passed":         report.Passed,
			"runbook":        report.Passed,
			"page/a":         report.Passed,
			"page/b2":        report.Passed,
			"page/b1":        report.Failed,
			"used-directory": report.Failed,
		},
	}
}

func TestReleasedRunsKeepTheirVerdicts(t *testing.T) {
	for release, runs := range releasedResults() {
		dir := extract(t, release)
		for run, want := range runs {
			t.Run(release+" "+run, func(t *testing.T) { expectRunOpens(t, filepath.Join(dir, run), want) })
		}
		recoveries, err := filepath.Glob(filepath.Join(dir, "compare/routes/*"))
		hasComparison := release == "0efc070" || release == "c787beb"
		if err != nil || hasComparison && len(recoveries) != 6 {
			t.Errorf("%s: got recoveries %q, %v, want 6 if the release stored a comparison", release, recoveries, err)
		}
		for _, run := range recoveries {
			if result, err := JudgeAgain(run); err != nil || result.Before != verdict.Intact || result.Report.Verdict.Outcome != verdict.Intact {
				t.Errorf("%s: got error %v, %s, findings %+v; want intact", run, err, result.Agreement(), result.Report.Verdict.Findings)
			}
		}
	}
}

// The directory has three checks of two clusters' backups, in which b2 repeats the failed b1.
func TestReleasedSummaryPageKeepsItsResult(t *testing.T) {
	history, err := History(filepath.Join(extract(t, "b3a4b54e"), "page"))
	if err != nil || history.Result != report.Passed || len(history.Runs) != 3 || len(history.Tests) != 2 {
		t.Errorf("got %q, %d runs, %d tests, %v; want passed, 3 runs, 2 tests", history.Result, len(history.Runs), len(history.Tests), err)
	}
}

// expectRunOpens checks that a stored run keeps its verdict and result, and can be written as text, JSON and HTML.
func expectRunOpens(t *testing.T, run string, want report.Result) {
	t.Helper()
	result, err := JudgeAgain(run)
	if err != nil {
		t.Fatal(err)
	}
	if got := result.Report.Result(); got != want || !result.Early && result.newOutcome != result.Before {
		t.Errorf("got result %s, want %s; %s: %+v", got, want, result.Agreement(), result.Report.Verdict.Findings)
	}
	if r := result.Report; r.Kind == "" || r.Execution.StartedAt.IsZero() {
		t.Errorf("got the kind %q and the start %s, want both", r.Kind, r.Execution.StartedAt)
	}
	var page, text strings.Builder
	document, err := json.Marshal(result.Report)
	if err := errors.Join(err, result.RenderTo(&page), render.WriteText(&text, result.Report, render.Style{})); err != nil {
		t.Error(err)
	}
	if !strings.Contains(string(document), result.Report.Title) {
		t.Errorf("the title %q is not in:\n%.500s", result.Report.Title, document)
	}
	// The text and the page split the title of a backup check into a headline and details, and give the cluster's size as a number.
	for _, part := range regexp.MustCompile("^backup |, |restored as |a cluster of its original size").Split(result.Report.Title, -1) {
		for _, out := range []string{html.UnescapeString(page.String()), text.String()} {
			if !strings.Contains(out, part) {
				t.Errorf("%q of the title %q is not in:\n%.500s", part, result.Report.Title, out)
			}
		}
	}
	old := Folder(run).htmlReport()
	if err := errors.Join(os.WriteFile(old, []byte("the page of that release"), 0o600), result.Render("")); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadFile(old); err != nil || result.Older && string(left) != "the page of that release" {
		t.Errorf("the original HTML report, which has more detail, was replaced: %v", err)
	}
}
