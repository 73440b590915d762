package engine

import (
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

func TestReportedStepMatchesThatOfAnEarlierRelease(t *testing.T) {
	for text, want := range map[string]report.ScenarioStep{
		"kill: leader":                           {Verb: "kill"},
		"compact":                                {Verb: "compact"},
		"wait: 2s":                               {Verb: "wait"},
		"expect: writes":                         {Verb: "expect", Expects: "writes"},
		"expect: same-leader":                    {Verb: "expect", Expects: "same-leader"},
		"expect: {leader: m1}":                   {Verb: "expect", Expects: "leader"},
		"restart: all":                           {Verb: "restart"},
		"restart: {members: all, etcd-flag: []}": {Verb: "restart", ChangesFlags: true},
	} {
		step, err := scenario.ParseStep(text)
		if err != nil {
			t.Fatal(err)
		}
		want.Line = step.Line
		want.Text = step.String()
		if got := reportedStep(step); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
		earlier := report.Report{Scenario: &report.Scenario{Steps: []report.ScenarioStep{{Line: want.Line, Text: want.Text}}}}
		if got := report.Completed(earlier).Scenario.Steps[0]; !reflect.DeepEqual(got, want) {
			t.Errorf("%s, stored as text: got %+v, want %+v", text, got, want)
		}
	}
}
