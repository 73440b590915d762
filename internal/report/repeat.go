package report

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
)

// WriteLine writes a one-line result for a repeated drill, including the seed that reproduces it.
func WriteLine(w io.Writer, r Report, elapsed time.Duration, s Style) error {
	numberWidth := len(strconv.Itoa(r.Of))
	line := fmt.Sprintf("%*d/%d  %s  %4.0fs  seed %-10d  %s",
		numberWidth, r.Number, r.Of, paddedLabel(r.Result(), r.color(), s), elapsed.Seconds(), r.Seed, printable(r.Title))
	return WriteLines(w, []string{line + withoutRestoreNote(r.lacksRestore())})
}

// paddedLabel returns the result's label, padded to the width of the longest one.
func paddedLabel(result, color Result, s Style) string {
	label := result.label()
	padding := strings.Repeat(" ", len(NoVerdict.label())-len(label))
	if s.Color {
		label = colorize(label, color)
	}
	return label + padding
}

// WriteCount writes how many of the planned drills ran, and how many had each result.
func WriteCount(w io.Writer, s Summary, planned int) error {
	return WriteLines(w, []string{fmt.Sprintf("%d of %d rehearsals in %s: %s",
		len(s.Drills), planned, s.Elapsed.Round(time.Second), s.countsText())})
}

// countsText returns the number of drills with each result, for example "3 PASSED, 1 FAILED".
func (s Summary) countsText() string {
	accepted := 0
	for _, r := range s.Drills {
		if r.hasPassedAsKnown() {
			accepted++
		}
	}
	text := fmt.Sprintf("%d PASSED", s.count(Passed)-accepted) + withoutRestoreSuffix(s.countWithoutRestore())
	for _, result := range []Result{Failed, NoVerdict} {
		if n := s.count(result); n > 0 {
			text += fmt.Sprintf(", %d %s", n, result.label())
		}
	}
	if n := len(s.hunt().KnownRehearsals) + accepted; n > 0 {
		text += fmt.Sprintf(", %d %s", n, labelKnown)
	}
	if n := len(s.skippedScenarios()); n > 0 {
		text += fmt.Sprintf(", %d %s", n, labelSkipped)
	}
	return text
}
