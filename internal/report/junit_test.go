package report_test

import (
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestJUnitMatchesResult(t *testing.T) {
	for _, c := range []struct {
		drill report.Report
		want  string // the result's expected XML; empty if the drill passed
	}{
		{intactDrill(), ""},
		{damagedDrill(), `name="result"><failure message="`},
		{abortedDrill(), `name="result"><error message="`},
		{intactDrill().Hold(goals(1, 0, 0)), `name="target rto"><failure message="RTO 1ns: 5.3s, MISSED"`},
	} {
		got := render(t, func(w io.Writer) error { return report.WriteJUnit(w, c.drill) })
		if c.want == "" && (strings.Contains(got, "<failure") || strings.Contains(got, "<error") || !strings.Contains(got, `name="result"`)) {
			t.Errorf("got %s, want a passing test case for an intact drill", got)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
