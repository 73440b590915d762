package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// WriteDisasters writes a table with the result of each disaster and a short reason for each one that did not pass.
func WriteDisasters(w io.Writer, s Summary) error {
	rows := [][]string{{"DISASTER", "RESULT", "LOST", "RECOVERED IN", ""}}
	for _, r := range s.Drills {
		var lost, duration string
		if r.Result() == Passed {
			lost = r.lossAnswer().Short
			duration = r.timeAnswer().Short
		}
		note := MistakeOf(r)
		if r.lacksRestore() {
			note = withoutRestore
		} else if note == "" && r.knowsBump() && r.Spec.BumpRevision == 0 {
			note = r.bumpText()
		}
		rows = append(rows, []string{r.Spec.Disaster, r.shortLabel(), lost, duration, printable(note)})
	}
	for _, disaster := range s.skippedScenarios() {
		rows = append(rows, []string{disaster.File, "not tested", "", "", printable(disaster.Reason)})
	}
	lines := slices.Concat(Table(rows, wrap.WidthOf(w)), s.targetLines(), s.remarkLines())
	for _, r := range s.Drills {
		if r.Result() != Passed {
			lines = append(lines, fmt.Sprintf("Report for %s: %s/report.html", r.Spec.Disaster, r.Folder))
		}
	}
	return WriteLines(w, lines)
}

// MistakeOf returns a short reason why the drill did not pass, or "" if it passed.
func MistakeOf(r Report) string {
	switch {
	case r.Result() == Passed:
		return ""
	case r.Failure == "" && r.outcome() == verify.Intact:
		return r.whyNotPassed()
	case r.Failure != "" || r.outcome() != verify.Damaged:
		return r.reason()
	}
	indexOf := func(kind verify.Kind) int {
		return slices.IndexFunc(r.Verdict.Findings, func(f verify.Finding) bool { return f.Kind == kind })
	}
	if r.Spec.Disaster == "damaged-backup" && indexOf(verify.Changed) >= 0 {
		return "corrupt backup accepted"
	}
	// Report the most specific cause. The kinds are listed in order of precedence.
	for _, mistake := range []struct {
		kind verify.Kind
		name string // if empty, the finding's text is used
	}{
		{kind: verify.BadBackup},
		{kind: verify.Split},
		{kind: verify.NotRestored, name: "nothing restored"},
		{kind: verify.Foreign, name: "backup from a different cluster"},
		{kind: verify.Twice},
		{kind: verify.Rewound, name: "the second restore took the revision back"},
		{kind: verify.StaleID, name: "same cluster ID as before"},
		{kind: verify.Outdated, name: "writes made before the backup are missing"},
		{kind: verify.BadRunbook},
	} {
		if i := indexOf(mistake.kind); i >= 0 {
			return cmp.Or(mistake.name, firstClause(r.Verdict.Findings[i].Text))
		}
	}
	if r.explanation() != nil {
		return r.reason()
	}
	if i := indexOf(verify.Dead); i >= 0 { // last, because it can follow from any of the others
		return firstClause(r.Verdict.Findings[i].Text)
	}
	first := r.Verdict.Findings[0]
	return fmt.Sprintf("%s: %s", verify.KindLabel(first.Kind), first.Text)
}

// firstClause returns the text before the first quoted output, colon, comma or sentence break.
func firstClause(text string) string {
	for _, separator := range []string{` after "`, ": ", ", ", ". "} {
		text, _, _ = strings.Cut(text, separator)
	}
	return text
}
