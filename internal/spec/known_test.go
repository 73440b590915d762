package spec

import (
	"errors"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestASpecRefusesTheFieldsThatNeedAHunt(t *testing.T) {
	for known, isRefused := range map[string]bool{
		"- {kind: stale-id, flags: {fault: wipe}, reason: r}":       true,
		"- {kind: ended, frames: [Compact], reason: r}":             true,
		"- {kind: stale-id, text: m1, from: 3.6.0, reason: r}":      false,
		"\ufeff- kind: stale-id\r\n  flags: {}\r\n  reason: r \r\n": false,
	} {
		s := DefaultSpec()
		s.Known = known
		if err := s.Check(); errors.Is(err, ErrUsage) != isRefused {
			t.Errorf("%s: got %v, want a refusal: %t", known, err, isRefused)
		}
	}
}

func TestAnEntryIsUnusedOnlyIfNoTestMatchesIt(t *testing.T) {
	g := NewWithT(t)
	s := DefaultSpec()
	s.Known = "[{kind: rewound, reason: a}, {kind: stale-id, reason: b}, {kind: ended, reason: c}, {kind: lost-users, reason: d}]"
	accepting := func(entry int) report.Report {
		return report.Report{Verdict: verdict.Verdict{Outcome: verdict.Intact, Known: []verdict.AcceptedFinding{{Entry: entry}}}}
	}
	summary := report.Summary{Drills: []report.Report{accepting(1), accepting(4)}, Scenarios: &report.ScenarioRun{}}
	summary.Scenarios.Known = []report.KnownFinding{{}, {}, {Rehearsals: []int{2}}, {}}
	g.Expect(UnusedKnown(s.Known, summary)).To(Equal([]report.UnusedEntry{{Entry: 2, Kind: verdict.StaleID, Reason: "b"}}))
	g.Expect(UnusedKnown(s.Known, report.Summary{Drills: []report.Report{{}}})).To(BeEmpty(), "nothing was judged")
	g.Expect(KnownNotes(s, accepting(1).Verdict)).To(HaveLen(3))
	g.Expect(KnownNotes(Derived(s), accepting(1).Verdict)).To(BeEmpty())
}

func TestAHugeListOfKnownFindingsGetsAShortError(t *testing.T) {
	for name, text := range map[string]string{
		"one repeated key":   "- kind: ended\n" + strings.Repeat("  reason: r\n", 20_000),
		"in several entries": strings.Repeat("- {"+strings.Repeat("a, ", 900)+"}\n", 5),
		"unknown fields":     strings.Repeat("- a: b\n", 1000),
	} {
		if _, err := ParseKnown(text); err == nil || len(err.Error()) > 300 {
			t.Errorf("%s: got %.400v, want a short error", name, err)
		}
	}
}
