package render

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestNextStepFollowsFromTheMissedExpectation(t *testing.T) {
	for _, c := range []struct {
		step report.ScenarioStep
		want string
	}{
		{report.ScenarioStep{Verb: "start"}, "docs/mistakes.md"},
		{report.ScenarioStep{Verb: "expect", Expects: "leader"}, "moved the leader"},
		{report.ScenarioStep{Verb: "expect", Expects: "same-leader"}, "moved the leader"},
		{report.ScenarioStep{Verb: "expect", Expects: "writes"}, "End the alarm"},
		{report.ScenarioStep{Verb: "expect", Expects: "no-writes"}, "so that they have this effect"},
	} {
		c.step.Missed = "something else happened"
		if got := nextForExpectation(&report.Scenario{Steps: []report.ScenarioStep{{}, c.step}}); !strings.Contains(got, c.want) {
			t.Errorf("%s %s: got %q, want %q", c.step.Verb, c.step.Expects, got, c.want)
		}
	}
}
