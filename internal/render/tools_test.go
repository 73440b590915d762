package render

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestEveryBrokenPromiseIsListedOnce(t *testing.T) {
	ev := evidence.Evidence{Required: evidence.Required{}.With(verdict.CheckContract), Scenario: &evidence.Scenario{}}
	for i := range maxShownFindings + 2 {
		trial := evidence.Trial{Name: fmt.Sprint(i), Promise: fmt.Sprintf("it must keep promise %d", i), Version: "3.7.5", Problem: "did not"}
		ev.Scenario.Trials = append(ev.Scenario.Trials, trial)
	}
	r := report.Report{Scenario: &report.Scenario{}, Verdict: verify.CombineHistories(ev, nil)}
	if first := answersOf(r)[0]; first.Question != questionTools || first.Short != "NO" {
		t.Errorf("got the first answer %+v, want one about the tools", first)
	}
	var text strings.Builder
	if err := WriteText(&text, r, Style{}); err != nil {
		t.Fatal(err)
	}
	for _, trial := range ev.Scenario.Trials {
		if strings.Count(text.String(), trial.Promise+",") != 1 {
			t.Errorf("want %q once in:\n%s", trial.Promise, text.String())
		}
	}
}
