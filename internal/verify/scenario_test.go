package verify

import (
	"strings"
	"testing"
	"time"
)

func TestScenarioIsTheWorstOfItsHistories(t *testing.T) {
	intact := Verdict{Outcome: Intact, Loss: Loss{Writes: 9, Window: time.Second}}
	crashTested := Verdict{Outcome: Intact, Loss: Loss{Writes: 2, Window: time.Minute}}.With(Afterwards{Verdict: intact})
	damaged := Verdict{}.prepend(Finding{Kind: Missing, Outcome: Damaged, Text: "gone"})
	unproved := Verdict{}.prepend(Finding{Kind: NoEvidence, Outcome: Inconclusive})
	combine := func(finished bool, histories ...Verdict) Verdict {
		scenario := &Scenario{LastSteps: []string{"step 2", "step 4"}, Finished: finished}
		return CombineHistories(Evidence{Required: Required{}.With(CheckCrashTest), Scenario: scenario}, histories)
	}
	for name, c := range map[string]struct {
		got  Verdict
		want Outcome
	}{
		"complete":              {combine(true, intact, crashTested), Intact},
		"unfinished":            {combine(false, intact, crashTested), Inconclusive},
		"without a crash test":  {combine(true, crashTested, intact), Inconclusive},
		"a history is missing":  {combine(true, crashTested), Inconclusive},
		"the first is damaged":  {combine(true, damaged, crashTested), Damaged},
		"damaged, then unknown": {combine(false, damaged, unproved), Damaged},
		"the first is unproved": {combine(true, unproved, crashTested), Inconclusive},
	} {
		if c.got.Outcome != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got.Outcome, c.want)
		}
	}
	if loss := combine(true, intact, crashTested).Loss; loss.Writes != 9 || loss.Window != time.Minute {
		t.Errorf("got the loss %+v, want the largest count and the longest window", loss)
	}
	if text := combine(false, intact, damaged).Findings[0].Text; !strings.HasPrefix(text, "after step 4: ") {
		t.Errorf("got the finding %q, want it to name its step", text)
	}
}

func TestATestThatEndsWithoutARestore(t *testing.T) {
	crashed := Verdict{Outcome: Damaged, Findings: []Finding{{Kind: Diverged, Outcome: Damaged}}}
	unread := Verdict{Outcome: Inconclusive, Findings: []Finding{{Kind: NoEvidence, Outcome: Inconclusive}}}
	for name, c := range map[string]struct {
		steps     []string
		histories []Verdict
		only      bool
	}{
		"no history":           {nil, nil, true},
		"an intact history":    {[]string{"step 2"}, []Verdict{{Outcome: Intact, Witness: ByApplication}}, true},
		"a failed history":     {[]string{"step 2"}, []Verdict{crashed}, false},
		"an unproved history":  {[]string{"step 2"}, []Verdict{unread}, false},
		"a history is missing": {[]string{"step 2"}, nil, false},
	} {
		required := Required{}.With(CheckCrashTest).Waive(OwnWorkload, CheckCrashTest)
		got := CombineHistories(Evidence{Required: required, Scenario: &Scenario{LastSteps: c.steps, LeftUnrestored: true}}, c.histories)
		if got.Outcome == Intact || OnlyLeftUnrestored(got) != c.only {
			t.Errorf("%s: got %s with the findings %v", name, got.Outcome, got.Findings)
		}
	}
}
