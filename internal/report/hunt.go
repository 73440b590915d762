package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Hunt describes the failures of an exploration, or of scenario files. Rehearsals are identified by their position in Summary.Drills,
// starting at 1.
type Hunt struct {
	// Findings are the distinct failures that are not known, and the causes of NO VERDICT that recurred in a replay.
	Findings []GroupedFinding `json:"findings,omitempty"`
	// Known has an element for each entry of the --known file.
	Known []KnownFinding `json:"known,omitempty"`
	// KnownRehearsals are the failed rehearsals whose failures were all known. They do not affect the result.
	KnownRehearsals []int `json:"knownRehearsals,omitempty"`
}

// GroupedFinding is a failure and the rehearsals in which it occurred.
type GroupedFinding struct {
	Kind       string   `json:"kind"`
	Text       string   `json:"text"`             // from the first rehearsal
	Frames     []string `json:"frames,omitempty"` // the stack of a crash, innermost first
	Rehearsals []int    `json:"rehearsals"`
	IssueFile  string   `json:"issueFile"`
	Shrunk     *Shrunk  `json:"shrunk,omitempty"`
}

// Shrunk is the shortest command that was found for a finding. The finding occurred in Hits of the command's Runs.
type Shrunk struct {
	Command string `json:"command"`
	Steps   int    `json:"steps,omitempty"` // the number in the command's scenario file, if it has one
	Hits    int    `json:"hits"`
	Runs    int    `json:"runs"`
	// Complete is set if there was time to try the command without each of its steps and settings.
	Complete bool `json:"complete"`
}

// KnownFinding is an entry of the --known file, and the rehearsals in which it matched a failure.
type KnownFinding struct {
	Kind       string `json:"kind"`
	Link       string `json:"link"`
	Reason     string `json:"reason"`
	Rehearsals []int  `json:"rehearsals"`
}

// hasFinding reports whether a rehearsal belongs to one of the findings.
func (h Hunt) hasFinding(number int) bool {
	return slices.ContainsFunc(h.Findings, func(f GroupedFinding) bool { return slices.Contains(f.Rehearsals, number) })
}

// isFirst reports whether one of the findings first occurred in a rehearsal.
func (h Hunt) isFirst(number int) bool {
	return slices.ContainsFunc(h.Findings, func(f GroupedFinding) bool { return f.Rehearsals[0] == number })
}

// LinksOf returns the link, or else the reason, of each of the known findings that a rehearsal has matched.
func (h Hunt) LinksOf(number int) (links []string) {
	for _, known := range h.Known {
		if link := cmp.Or(known.Link, known.Reason); slices.Contains(known.Rehearsals, number) && !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	return links
}

// knownLines lists the known findings that have occurred. describe returns the text for the rehearsals with the given numbers.
func (h Hunt) knownLines(describe func(numbers []int) string) (lines []string) {
	for i, known := range h.Known {
		if len(known.Rehearsals) > 0 {
			lines = append(lines, "", "Known finding in "+describe(known.Rehearsals)+":", h.entryText(i), "  "+known.Link)
		}
	}
	return mapSlice(lines, printable)
}

// unmatchedLines lists the known findings that have not occurred.
func (h Hunt) unmatchedLines() (lines []string) {
	for i, known := range h.Known {
		if len(known.Rehearsals) == 0 {
			lines = append(lines, printable(h.entryText(i)))
		}
	}
	if lines == nil {
		return nil
	}
	return append([]string{"", "These known findings did not occur:"}, lines...)
}

func (h Hunt) entryText(i int) string {
	return fmt.Sprintf("  Entry %d: %s", i+1, oneLine(h.Known[i].Reason))
}

// findingLines is like knownLines for the new findings.
func (h Hunt) findingLines(describe func(numbers []int) string) (lines []string) {
	for _, f := range h.Findings {
		lines = append(lines, f.lines(describe(f.Rehearsals))...)
	}
	return mapSlice(lines, printable)
}

func (f GroupedFinding) lines(rehearsals string) []string {
	lines := []string{"", fmt.Sprintf("New finding (%s) in %s:", f.Kind, rehearsals), "  " + f.Text}
	if len(f.Frames) > 0 {
		lines = append(lines, "  in "+f.Frames[0])
	}
	shortest := "Shortest command"
	if f.Shrunk != nil && f.Shrunk.Steps > 0 {
		shortest = "Shortest scenario (" + pluralize(int64(f.Shrunk.Steps), "step") + ")"
	}
	switch s := f.Shrunk; {
	case s == nil:
	case s.Runs == 0:
		lines = append(lines, "  There was no time to replay it. To allow more, use --shrink=DURATION.")
	case s.Hits == 0:
		lines = append(lines, fmt.Sprintf("  It recurred in 0 of %d replays.", s.Runs))
	case s.Complete:
		lines = append(lines, fmt.Sprintf("  %s, which reproduced it in %d of %d runs:", shortest, s.Hits, s.Runs), "  "+s.Command)
	default:
		lines = append(lines, fmt.Sprintf("  %s when the time was up, which reproduced it in %d of %d runs:", shortest, s.Hits, s.Runs),
			"  "+s.Command)
	}
	return append(lines, "  Bug report: "+f.IssueFile)
}

// rehearsalsText lists the first few numbers, as in "rehearsals 2, 5, 7 and 12 more".
func rehearsalsText(numbers []int) string {
	const listed = 3
	text := strings.Join(mapSlice(numbers[:min(len(numbers), listed)], func(n int) string { return fmt.Sprint(n) }), ", ")
	switch {
	case len(numbers) == 1:
		return "rehearsal " + text
	case len(numbers) > listed:
		return fmt.Sprintf("rehearsals %s and %d more", text, len(numbers)-listed)
	}
	return "rehearsals " + text
}
