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
	label := r.Result().label()
	padding := strings.Repeat(" ", len(NoVerdict.label())-len(label))
	if s.Color {
		label = colorize(label, r.Result())
	}
	numberWidth := len(strconv.Itoa(r.Of))
	line := fmt.Sprintf("%*d/%d  %s  %4.0fs  seed %-10d  %s",
		numberWidth, r.Number, r.Of, label+padding, elapsed.Seconds(), r.Seed, printable(r.Title))
	return WriteLines(w, []string{line})
}

// WriteCount writes how many of the planned drills ran, and how many had each result.
func WriteCount(w io.Writer, s Summary, planned int) error {
	results := map[Result]int{}
	for _, r := range s.Drills {
		results[r.Result()]++
	}
	text := fmt.Sprintf("%d of %d rehearsals in %s: %d PASSED", len(s.Drills), planned, s.Elapsed.Round(time.Second), results[Passed])
	for _, result := range []Result{Failed, NoVerdict} {
		if results[result] > 0 {
			text += fmt.Sprintf(", %d %s", results[result], result.label())
		}
	}
	return WriteLines(w, []string{text})
}
