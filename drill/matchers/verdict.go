package matchers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/onsi/gomega/types"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// BeIntact succeeds for a drill.Verdict whose outcome is Intact. Like BeDamaged, it returns an error for an inconclusive verdict.
func BeIntact() types.GomegaMatcher { return verdictMatcher{name: "BeIntact", outcome: drill.Intact} }

// BeDamaged succeeds for a drill.Verdict whose outcome is Damaged and that contains all wanted findings. It may contain others.
func BeDamaged(wanted ...FindingWanted) types.GomegaMatcher {
	return verdictMatcher{name: "BeDamaged", outcome: drill.Damaged, wanted: wanted}
}

// BeInconclusive succeeds for a drill.Verdict whose outcome is Inconclusive and that contains all wanted findings. It may contain others.
func BeInconclusive(wanted ...FindingWanted) types.GomegaMatcher {
	return verdictMatcher{name: "BeInconclusive", outcome: drill.Inconclusive, wanted: wanted}
}

// FindingWanted is a finding that a verdict must have.
type FindingWanted struct {
	kind drill.FindingKind
	key  string
}

// WithFinding requires a finding of the given kind for the given key. An empty key matches any finding of that kind.
func WithFinding(kind drill.FindingKind, key string) FindingWanted {
	return FindingWanted{kind: kind, key: key}
}

func (w FindingWanted) isIn(v drill.Verdict) bool {
	return slices.ContainsFunc(v.Findings, func(f drill.Finding) bool {
		return f.Kind == w.kind && (w.key == "" || string(f.Key) == w.key)
	})
}

func (w FindingWanted) String() string {
	if w.key == "" {
		return string(w.kind)
	}
	return fmt.Sprintf("%s of key %q", w.kind, w.key)
}

// verdictMatcher matches a drill.Verdict that has the outcome and all wanted findings.
type verdictMatcher struct {
	name    string
	outcome drill.Outcome
	wanted  []FindingWanted
}

// Match implements types.GomegaMatcher.
func (m verdictMatcher) Match(actual any) (bool, error) {
	v, ok := actual.(drill.Verdict)
	switch {
	case !ok:
		return false, wrongType(m.name, "a drill.Verdict, such as the Verdict of Finish's report", actual)
	case isPolled():
		return false, refusePolling(m.name, "Use Expect.")
	case v.Outcome == "":
		return false, message{
			problem: m.name + " cannot tell, because nothing has been verified.",
			next:    "Match the Verdict of Finish's report, or match after a restore.",
		}.asError()
	case v.Outcome == drill.Inconclusive && m.outcome != drill.Inconclusive:
		return false, explainVerdict(v, m.name+" cannot tell, because the verdict is inconclusive.").asError()
	}
	return v.Outcome == m.outcome && len(m.missingFindings(v)) == 0, nil
}

// explainVerdict returns a message with a verdict's findings.
func explainVerdict(v drill.Verdict, problem string) message {
	m := message{
		problem:  problem,
		evidence: verdictLines(v),
		next:     "Check that the test causes the damage that it expects, before the data is verified.",
	}
	if len(v.Findings) > 0 {
		m.next = nextFor(v.Findings[0])
	}
	return m
}

// nextFor returns a finding's remedy.
func nextFor(f drill.Finding) string {
	return cmp.Or(strings.Join(f.Parts.Remedies(), " "), f.Do, readTheReport)
}

// missingFindings returns the wanted findings that the verdict does not contain.
func (m verdictMatcher) missingFindings(v drill.Verdict) []string {
	var absent []string
	for _, w := range m.wanted {
		if !w.isIn(v) {
			absent = append(absent, w.String())
		}
	}
	return absent
}

// FailureMessage implements types.GomegaMatcher.
func (m verdictMatcher) FailureMessage(actual any) string {
	v := actual.(drill.Verdict)
	wanted := fmt.Sprintf("Expected the verdict to be %s", m.outcome)
	if absent := m.missingFindings(v); len(absent) > 0 {
		wanted += " with the findings: " + strings.Join(absent, ", ")
	}
	return explainVerdict(v, wanted+".").String()
}

// NegatedFailureMessage implements types.GomegaMatcher.
func (m verdictMatcher) NegatedFailureMessage(actual any) string {
	wanted := fmt.Sprintf("Expected the verdict not to be %s", m.outcome)
	if len(m.wanted) > 0 {
		var descriptions []string
		for _, w := range m.wanted {
			descriptions = append(descriptions, w.String())
		}
		wanted += " with the findings: " + strings.Join(descriptions, ", ")
	}
	return explainVerdict(actual.(drill.Verdict), wanted+".").String()
}

// maxListedFindings is the maximum number of findings in a failure message.
const maxListedFindings = 20

// Explain formats a verdict as readable lines: the outcome, the first findings, the data loss, the amount of data compared and every claim.
func Explain(v drill.Verdict) string { return strings.Join(verdictLines(v), "\n") }

func verdictLines(v drill.Verdict) []string {
	lines := []string{
		fmt.Sprintf("%s up to revision %d", strings.ToUpper(cmp.Or(string(v.Outcome), "no verdict")), v.RestorePoint),
		fmt.Sprintf("findings   %d", v.FindingCount),
	}
	if v.FindingCount == 0 {
		lines[1] = "findings   none"
	}
	listed := v.Findings[:min(len(v.Findings), maxListedFindings)]
	for _, f := range listed {
		lines = append(lines, "  "+findingLine(f))
	}
	if more := v.FindingCount - len(listed); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	lines = append(lines,
		fmt.Sprintf("lost       %s after that revision", human.Plural(v.Loss.Writes, "acknowledged write")),
		fmt.Sprintf("ledger     %d acknowledged, %d unknown, %d refused", v.Tally.Acknowledged, v.Tally.Unknown, v.Tally.Refused),
		comparedLine(v))
	for _, c := range v.Claims {
		lines = append(lines, fmt.Sprintf("%-10s %s: %s", c.Name, c.State, c.Text))
	}
	return lines
}

func comparedLine(v drill.Verdict) string {
	return fmt.Sprintf("compared   %s, %s, %s",
		human.Plural(v.Compared.Revisions, "revision"), human.Plural(v.Compared.Keys, "key"), human.Plural(v.Compared.Members, "member"))
}

func findingLine(f drill.Finding) string {
	line := string(f.Kind)
	if f.Member != "" {
		line += " on " + f.Member
	}
	if f.Key != "" {
		line += fmt.Sprintf(", key %q", string(f.Key))
	}
	return line + ": " + f.Text
}
