package report

import (
	"fmt"
	"io"
	"time"
)

// WriteLine writes the result of one of many drills in one line, with the seed that repeats it.
func WriteLine(w io.Writer, r Report, took time.Duration, s Style) error {
	result := fmt.Sprintf("%-10s", r.Result().word())
	if s.Color {
		word := r.Result().word()
		result = paint(word, r.Result()) + result[len(word):]
	}
	return WriteLines(w, []string{fmt.Sprintf("%*d/%d  %s  %4.0fs  seed %-10d  %s",
		len(fmt.Sprint(r.Of)), r.Number, r.Of, result, took.Seconds(), r.Seed, printable(r.Title))})
}

// WriteCount writes how many of the wanted drills had which result.
func WriteCount(w io.Writer, s Summary, wanted int) error {
	results := map[Result]int{}
	for _, r := range s.Drills {
		results[r.Result()]++
	}
	text := fmt.Sprintf("%d of %d rehearsals in %s: %d PASSED", len(s.Drills), wanted, s.Elapsed.Round(time.Second), results[Passed])
	for _, result := range []Result{Failed, Unproved} {
		if results[result] > 0 {
			text += fmt.Sprintf(", %d %s", results[result], result.word())
		}
	}
	return WriteLines(w, []string{text})
}
