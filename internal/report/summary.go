package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Summary covers all drills of one run.
type Summary struct {
	SchemaVersion int           `json:"schemaVersion"`
	Elapsed       time.Duration `json:"elapsedNanoseconds"` // of the whole run
	Left          Left          `json:"left"`
	Drills        []Report      `json:"drills"`
}

// Left lists what the run left behind after the cleanup.
type Left struct {
	// Names lists the remaining resources. It is valid only if Unchecked is empty.
	Names []string `json:"names"`
	// Unchecked says why the remaining resources are unknown; it is empty if they were checked.
	Unchecked string `json:"unchecked,omitempty"`
	// Kept lists the data that stays in the drill folders on purpose.
	Kept []Kept `json:"kept,omitempty"`
	// Runs is the folder of this run and of others, with its size.
	Runs Kept `json:"-"`
}

// Kept is a folder with kept data.
type Kept struct {
	Path      string `json:"path"`
	SizeBytes int64  `json:"sizeBytes"`
}

// NewSummary returns the summary of these drills.
func NewSummary(drills []Report, elapsed time.Duration, left Left) Summary {
	return Summary{SchemaVersion: SchemaVersion, Elapsed: elapsed, Left: left, Drills: drills}
}

// Outcome returns the worst outcome of all drills: damaged, then inconclusive, then intact. Without a drill it is inconclusive.
func (s Summary) Outcome() verify.Outcome {
	switch all := slices.Compact(mapped(s.Drills, Report.outcome)); {
	case slices.Contains(all, verify.Damaged):
		return verify.Damaged
	case len(all) == 1 && all[0] == verify.Intact:
		return verify.Intact
	}
	return verify.Inconclusive
}

// WriteSummary writes what is left behind; nothing if there is nothing left.
func WriteSummary(w io.Writer, s Summary) error {
	return WriteLines(w, mapped(s.Left.texts(), printable))
}

// lines returns the text of all drills, and what is left behind.
func (s Summary) lines() (lines []string) {
	for _, r := range s.Drills {
		lines = append(lines, r.lines(Style{})...)
	}
	return append(lines, mapped(s.Left.texts(), printable)...)
}

func (l Left) texts() []string {
	var texts []string
	if l.Unchecked != "" {
		texts = append(texts, "It is unknown what is left behind: "+l.Unchecked)
	} else if len(l.Names) > 0 {
		texts = append(texts, fmt.Sprintf("Left behind: %s; remove it with etcd-drill clean", strings.Join(l.Names, " ")))
	}
	if len(l.Kept) > 0 {
		texts = append(texts, fmt.Sprintf("%s holds %s. When no test runs, rm -r %s deletes all",
			l.Runs.Path, size(l.Runs.SizeBytes), l.Runs.Path))
	}
	return texts
}
