package matchers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/onsi/gomega/types"

	"github.com/etcd-drill/etcd-drill/drill"
)

// BeIntact succeeds for a drill.Verdict whose outcome is Intact.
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
	if !ok {
		return false, fmt.Errorf("%s expects the drill.Verdict that Verify, VerifyHealed or Judge returns, but got %s",
			m.name, describeActual(actual))
	}
	return v.Outcome == m.outcome && len(m.missingFindings(v)) == 0, nil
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
	return wanted + ".\n" + indent(Explain(v))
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
	return wanted + ".\n" + indent(Explain(actual.(drill.Verdict)))
}

// maxListedFindings is the maximum number of findings in a failure message.
const maxListedFindings = 20

// Explain formats a verdict as readable lines: the outcome, the data loss, the amount of data compared, every claim and the first findings.
func Explain(v drill.Verdict) string {
	outcome := string(v.Outcome)
	if outcome == "" {
		outcome = "no verdict"
	}
	lines := []string{
		fmt.Sprintf("%s up to revision %d", strings.ToUpper(outcome), v.RestorePoint),
		fmt.Sprintf("lost       %s after that revision", count(v.Loss.Writes, "acknowledged write")),
		fmt.Sprintf("ledger     %d acknowledged, %d unknown, %d refused", v.Tally.Acknowledged, v.Tally.Unknown, v.Tally.Refused),
		fmt.Sprintf("compared   %s, %s, %s",
			count(v.Compared.Revisions, "revision"), count(v.Compared.Keys, "key"), count(v.Compared.Members, "member")),
	}
	for _, c := range v.Claims {
		lines = append(lines, fmt.Sprintf("%-10s %s: %s", c.Name, c.State, c.Text))
	}
	if v.FindingCount == 0 {
		return strings.Join(append(lines, "findings   none"), "\n")
	}
	lines = append(lines, fmt.Sprintf("findings   %d", v.FindingCount))
	for _, f := range v.Findings[:min(len(v.Findings), maxListedFindings)] {
		lines = append(lines, "  "+findingLine(f))
	}
	if more := v.FindingCount - min(len(v.Findings), maxListedFindings); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// count formats a number with a noun in the singular or plural.
func count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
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
