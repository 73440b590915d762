package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Skipped is a disaster that was not tested, with the reason.
type Skipped struct{ Disaster, Why string }

// WriteDisasters writes a table with the result of each disaster: passed, or the mistake in a few words.
func WriteDisasters(w io.Writer, s Summary, skipped []Skipped) error {
	rows := [][]string{{"DISASTER", "RESULT", "LOST", "RECOVERED IN", ""}}
	for _, r := range s.Drills {
		lost, took := "", ""
		if r.Result() == Passed {
			lost, took = r.loses().Short, r.takes().Short
		}
		note := r.Mistake()
		if note == "" && r.unusedBackup() != "" {
			note = "backup not used"
		}
		rows = append(rows, []string{r.Spec.Disaster, r.Result().word(), lost, took, printable(note)})
	}
	for _, one := range skipped {
		rows = append(rows, []string{one.Disaster, "not tested", "", "", printable(one.Why)})
	}
	lines := Aligned(rows)
	for _, r := range s.Drills {
		if r.Result() != Passed {
			lines = append(lines, fmt.Sprintf("Report of %s: %s/report.html", r.Spec.Disaster, r.Folder))
		}
	}
	return WriteLines(w, lines)
}

// Mistake names in a few words why the drill did not pass; empty if it did.
func (r Report) Mistake() string {
	switch {
	case r.Result() == Passed:
		return ""
	case r.Failure != "" || r.outcome() != verify.Damaged:
		return r.reason()
	}
	find := func(kind verify.Kind) int {
		return slices.IndexFunc(r.Verdict.Findings, func(f verify.Finding) bool { return f.Kind == kind })
	}
	if r.Spec.Disaster == "damaged-backup" && find(verify.Changed) >= 0 {
		return "damaged backup accepted"
	}
	for _, known := range []struct {
		kind verify.Kind
		name string // the text of the finding if empty
	}{
		{verify.BadBackup, ""},
		{verify.Split, ""},
		{verify.NotRestored, "nothing restored"},
		{verify.Foreign, "backup of another cluster"},
		{verify.Twice, ""},
		{verify.StaleID, "same cluster ID as before"},
		{verify.Outdated, "writes before the backup are missing"},
		{verify.BadRunbook, ""},
		{verify.Dead, ""}, // last, because it can follow from each of the others
	} {
		if at := find(known.kind); at >= 0 {
			return cmp.Or(known.name, firstClause(r.Verdict.Findings[at].Text))
		}
	}
	first := r.Verdict.Findings[0]
	return fmt.Sprintf("%s: %s", first.Kind, first.Text)
}

// firstClause returns the text up to its first reason.
func firstClause(text string) string {
	text, _, _ = strings.Cut(text, ": ")
	text, _, _ = strings.Cut(text, ", ")
	return text
}
