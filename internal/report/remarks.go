package report

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/dustin/go-humanize/english"
)

// remark is a note, a warning or an accepted finding, with the tests of a run that have it.
type remark struct {
	Text  string
	Tests []string
}

// testName distinguishes the drill from the others of its run.
func (r Report) testName() string {
	if r.Scenario != nil && r.Scenario.File != "" {
		return filepath.Base(r.Scenario.File)
	}
	return cmp.Or(r.Spec.Disaster, fmt.Sprint("test ", r.Number))
}

// remarks returns each of the drills' texts once. Texts that differ only in their numbers count as one.
func (s Summary) remarks(textsOf func(Report) []string) (remarks []remark) {
	words := func(text string) string { return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "") }
	for _, r := range s.Drills {
		for _, text := range textsOf(r) {
			i := slices.IndexFunc(remarks, func(other remark) bool { return words(other.Text) == words(text) })
			if i < 0 {
				i = len(remarks)
				remarks = append(remarks, remark{Text: oneLine(text)})
			}
			if !slices.Contains(remarks[i].Tests, r.testName()) {
				remarks[i].Tests = append(remarks[i].Tests, r.testName())
			}
		}
	}
	return remarks
}

// Where lists the tests that have the remark, or counts them.
func (r remark) Where() string {
	const maxListed = 3
	if len(r.Tests) > maxListed {
		return english.Plural(len(r.Tests), "test", "")
	}
	return strings.Join(r.Tests, ", ")
}

// remarkLines returns the notes and the warnings of all drills, for a closing table.
func (s Summary) remarkLines() (lines []string) {
	for _, note := range s.remarks(Report.notes) {
		lines = append(lines, printable(fmt.Sprintf("Note (%s): %s", note.Where(), note.Text)))
	}
	for _, warning := range s.remarks(Report.warningsWithoutSteps) {
		lines = append(lines, printable(fmt.Sprintf("Warning (%s): %s", warning.Where(), warning.Text)))
	}
	return lines
}

// warningsWithoutSteps returns the warnings without their positions in a scenario.
func (r Report) warningsWithoutSteps() []string {
	r.Verdict.Hazards = slices.Clone(r.Verdict.Hazards)
	for i, f := range r.Verdict.Hazards {
		r.Verdict.Hazards[i].Text = withoutPart(f.Text, f.Parts.Step)
	}
	return r.warnings()
}
