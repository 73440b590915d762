package report

import (
	"slices"
	"strings"
)

// FailureText returns the part of WriteText's result that explains why a drill has not passed, in the shape of ErrorText. The first line
// starts with FAILED or NO VERDICT.
func FailureText(r Report) string {
	m := message{problem: inertLine(r.reason())}
	if lead, i := r.leadingAnswer(r.answers()); i >= 0 {
		m = message{problem: inertLine(lead.Text), evidence: mapSlice(lead.More, inertLine), remedies: mapSlice(lead.next, inertLine)}
	}
	if f := r.inconsistency(); f.Text != "" { // as in WriteText, it comes first
		m = newMessage(f.Parts.Or(f.Text))
	}
	findings := mapSlice(r.findingLines(), func(line string) string { return inertLine(strings.TrimSpace(line)) })
	return strings.Join(slices.Concat([]string{r.Result().label() + ": " + m.problem}, m.evidence, findings, nextLines(m.remedies)), "\n")
}
