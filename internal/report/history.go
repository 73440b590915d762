package report

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// RunSummary is one run in a history.
type RunSummary struct {
	Folder   string        `json:"folder"`
	At       time.Time     `json:"at,omitzero"`
	Test     string        `json:"test"`                           // the backup that was tested, or the drill in one line
	Age      time.Duration `json:"backupAgeNanoseconds,omitempty"` // 0 if it is not known
	Size     int64         `json:"backupSizeBytes,omitempty"`      // of the database
	Keys     int64         `json:"keys,omitempty"`                 // that were compared
	Result   Result        `json:"result"`                         // "passed", "failed" or "unproved"
	Recovery time.Duration `json:"recoveryNanoseconds,omitempty"`  // 0 if it was not measured
	Fell     []string      `json:"fell,omitempty"`                 // counts that dropped since the previous backup: "secrets: 412 → 37"
	Reason   string        `json:"reason,omitempty"`               // why the run did not pass

	series string // the directory of the backup
	counts map[string]int64
}

// History lists runs, the oldest first.
type History struct {
	Folder string       `json:"folder"`
	Size   int64        `json:"sizeBytes"` // of the folder
	Runs   []RunSummary `json:"runs"`
}

// Past returns the line of this report in a history.
func (r Report) Past() RunSummary {
	p := RunSummary{Folder: r.Folder, Test: r.Title, Result: r.Result(), Keys: r.Verdict.Compared.Keys, At: r.RTO.SignalAt}
	p.Reason = r.whyNotPassed()
	if len(r.Phases) > 0 {
		p.At = r.Phases[0].StartedAt
	}
	if r.RTO.Complete {
		p.Recovery = r.RTO.Total
	}
	b := r.Backup
	if b == nil {
		return p
	}
	p.Test, p.Size, p.Keys = cmp.Or(b.Inside, b.Given), b.SizeBytes, cmp.Or(p.Keys, b.Keys)
	p.Age, _ = r.backupAge() // 0 if it is unknown
	if p.series = b.Given; b.Inside == "" {
		p.series = filepath.Dir(b.Given)
	}
	p.counts = map[string]int64{"keys": b.Keys}
	if b.Kubernetes != nil {
		for _, resource := range b.Kubernetes.Resources {
			p.counts[resource.Name] = resource.Objects
		}
	}
	return p
}

// whyNotPassed returns the reason for the result in one line, or "" if the drill passed. It never includes the output of the user's check,
// which may contain secrets.
func (r Report) whyNotPassed() string {
	if r.Result() == Passed {
		return ""
	}
	var reasons []string
	if r.Hold(Goals{}).Result() != Passed {
		switch {
		case r.outcome() == verify.Intact && r.OwnCheck.result() != Passed:
			reasons = append(reasons, r.OwnCheck.answer().Text)
		case r.outcome() == verify.Intact && r.APIServer.result() != Passed:
			reasons = append(reasons, r.APIServer.answer().Text)
		case r.outcome() == verify.Intact && r.ofOtherCluster():
			reasons = append(reasons, "the backup belongs to a different cluster")
		default:
			reasons = append(reasons, r.comesBack().Text)
		}
	}
	for _, target := range r.Targets {
		if target.result() == Failed || target.result() == Unproved && len(reasons) == 0 {
			reasons = append(reasons, target.text())
		}
	}
	return oneLine(strings.Join(reasons, "; "))
}

// Past returns the line of this comparison in a history.
func (c Comparison) Past() RunSummary {
	p := RunSummary{Folder: c.Folder, Test: fmt.Sprintf("%s, %d recoveries compared", c.Title, len(c.Ways)), Result: c.Result()}
	p.Reason = oneLine(c.Failure)
	if c.Outage != nil {
		p.At = c.Outage.SignalAt
	}
	return p
}

// NewHistory sorts the runs and compares each backup with the previous one from the same directory.
func NewHistory(folder string, size int64, runs []RunSummary) History {
	slices.SortStableFunc(runs, func(a, b RunSummary) int { return a.At.Compare(b.At) })
	before := map[string]map[string]int64{}
	for i, run := range runs {
		if run.counts["keys"] == 0 { // no backup was read
			continue
		}
		for name, was := range before[run.series] {
			// Kubernetes events expire after an hour.
			if now := run.counts[name]; name != "events" && 10*now <= 9*was {
				runs[i].Fell = append(runs[i].Fell, fmt.Sprintf("%s: %d → %d", name, was, now))
			}
		}
		slices.Sort(runs[i].Fell)
		before[run.series] = run.counts
	}
	return History{Folder: folder, Size: size, Runs: runs}
}

// cells returns the columns of a run.
func (p RunSummary) cells() []string {
	minute := func(at time.Time) string { return at.Format("2006-01-02 15:04") }
	return []string{
		known(p.At.UTC(), minute, "-"), oneLine(p.Test), known(p.Age, days, "-"), known(p.Size, size, "-"), known(p.Keys, plain, "-"),
		p.Result.word(), known(p.Recovery, seconds, "-"),
	}
}

// Details returns why the run did not pass, followed by the first few counts that dropped since the previous backup.
func (p RunSummary) Details() string {
	const shown = 5
	var details []string
	if p.Reason != "" {
		details = append(details, p.Reason)
	}
	if more := len(p.Fell) - shown; more > 0 {
		details = append(details, fmt.Sprintf("%s and %d more", strings.Join(p.Fell[:shown], ", "), more))
	} else if len(p.Fell) > 0 {
		details = append(details, strings.Join(p.Fell, ", "))
	}
	return printable(strings.Join(details, "; "))
}

// WriteHistory writes a line for each run.
func WriteHistory(w io.Writer, h History) error {
	rows := [][]string{{"TIME (UTC)", "TEST", "AGE", "SIZE", "KEYS", "RESULT", "RECOVERY", "DETAILS"}}
	for _, run := range h.Runs {
		rows = append(rows, append(run.cells(), run.Details()))
	}
	return WriteLines(w, append(Aligned(rows), fmt.Sprintf("%s in %s, %s", count(int64(len(h.Runs)), "run"), h.Folder, size(h.Size))))
}

//go:embed history.html
var historyTemplate string

// bar is a run in the chart.
type bar struct {
	X, Y, Width, Height float64
	Class               Result
	Text                string
}

// The size of the chart.
const (
	historyWidth  = 1000.0
	historyHeight = 200.0
)

// bars show the recovery time of each run. A run without a recovery time gets a full-height bar.
func (h History) bars(longest time.Duration) (all []bar) {
	width := historyWidth / float64(max(len(h.Runs), 20))
	for i, run := range h.Runs {
		height := historyHeight
		if run.Recovery > 0 {
			height = max(historyHeight*float64(run.Recovery)/float64(longest), 2)
		}
		all = append(all, bar{
			X: float64(i) * width, Y: historyHeight - height, Width: width * 0.8, Height: height,
			Class: run.Result, Text: strings.Join(run.cells(), ", "),
		})
	}
	return all
}

// WriteHistoryHTML writes the history as one page with a chart.
func WriteHistoryHTML(w io.Writer, h History) error {
	longest := time.Duration(0)
	for _, run := range h.Runs {
		longest = max(longest, run.Recovery)
	}
	return writePage(w, historyTemplate, template.FuncMap{"cells": RunSummary.cells}, map[string]any{
		"History": h, "Bars": h.bars(longest), "Style": template.CSS(pageStyle), "Longest": seconds(longest), //nolint:gosec // our own style
	})
}
