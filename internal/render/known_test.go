package render_test

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestAResultNamesTheUnusedKnownEntries(t *testing.T) {
	s := summaryOf(intactDrill())
	s.UnusedKnown = []report.UnusedEntry{{Entry: 2, Kind: verdict.StaleID, Reason: "wiped"}}
	for _, write := range []func(io.Writer, report.Summary) error{render.WriteSummary, render.WriteScenarioRun} {
		if text := rendered(t, func(w io.Writer) error { return write(w, s) }); !strings.Contains(text, "Entry 2 (stale-id): wiped") {
			t.Errorf("the entry is missing from:\n%s", text)
		}
	}
}

func TestTheEntryForARepeatedIDStatesWhenItIsSafe(t *testing.T) {
	r := intactDrill()
	r.Verdict.Outcome = verdict.Damaged
	r.Verdict.Findings = []verdict.Finding{{Kind: verdict.StaleID, Outcome: verdict.Damaged, Text: "fixed token"}}
	r.Verdict.Explanation = &verdict.Explanation{Condition: verdict.ConditionOwnCode, Text: "fixed token"}
	text := rendered(t, func(w io.Writer) error { return render.WriteText(w, r, render.Style{}) })
	entry := regexp.MustCompile(`- \{kind: stale-id, reason: ([^,:]+)\}`).FindStringSubmatch(text)
	if entry == nil || !strings.Contains(text, "safe only if "+entry[1]) {
		t.Errorf("want an entry whose reason is the condition, in:\n%s", text)
	}
}
