package hunt

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

// Rehearsal is a rehearsal that has finished.
type Rehearsal struct {
	// Number is its position in the run, starting at 1.
	Number int
	Case
	Report report.Report
}

// Replay returns the command that runs the rehearsal again. For a sequence, it needs the file that Add writes.
func (r Rehearsal) Replay() Command {
	return r.commandFor(absolute(artifacts.Folder(r.Report.Folder).Sequence()))
}

// upToFinding returns the case without the steps of a sequence that did not start. It keeps at least one, which a scenario needs.
func (r Rehearsal) upToFinding() Case {
	c := r.Case
	if c.Steps != nil && r.Report.Scenario != nil {
		ran := r.Report.Scenario.Steps
		started := len(ran)
		if started > 0 && ran[started-1].Done && ran[started-1].Recovery != nil {
			started++ // only a further step makes the engine compare the recovered members
		}
		c.Steps = c.Steps[:min(max(started, 1), len(c.Steps))]
	}
	return c
}

// slowStep is the duration from which a step is unusual. Most take a few seconds, even on a busy machine.
const slowStep = time.Minute

// Warnings describes the steps that took unusually long, which can mean that a retry has hidden a failure.
func (r Rehearsal) Warnings() (warnings []string) {
	if r.Report.Scenario == nil {
		return nil
	}
	for i, step := range r.Report.Scenario.Steps {
		hasChosenLength := i < len(r.Steps) && (r.Steps[i].Verb == scenario.Wait || r.Steps[i].Writes > 0)
		if step.Done && step.Duration >= slowStep && !hasChosenLength {
			warnings = append(warnings, fmt.Sprintf("step %d (%s) took %.0fs. The logs are in %s",
				i+1, step.Text, step.Duration.Seconds(), r.Report.Folder))
		}
	}
	return warnings
}

// absolute returns a path that works from any directory, if there is one.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// Hunt collects the failures of one run.
type Hunt struct {
	entries []Entry
	matched [][]int // the rehearsals that each entry has matched
	known   []int   // the rehearsals whose failures were all known
	groups  []*group
}

// group is a failure that no entry matches, and its occurrences.
type group struct {
	number     int
	failure    Failure
	first      Rehearsal
	rehearsals []int
	wordings   map[string]bool // of its occurrences
	shrunk     *report.Shrunk
	shortest   Case    // set with shrunk
	last       Failure // its last occurrence in a run of shortest; zero if there is none
}

// New returns a Hunt with the given known findings.
func New(known []Entry) *Hunt { return &Hunt{entries: known, matched: make([][]int, len(known))} }

// Class says what a rehearsal has contributed.
type Class int

// The classes of rehearsals.
const (
	Clean    Class = iota // it has passed
	Known                 // all its failures are known, or its verdict has accepted them
	Repeated              // all its other failures have occurred before
	Reworded              // like Repeated, but one has a new message, of which this rehearsal is the only evidence
	Fresh                 // it has a failure that is neither known nor has occurred before
)

// Add records a rehearsal, and writes its replay command and the reports of its new failures to its run directory. Failures without a
// verdict get a report only if Shrink reproduces them.
func (h *Hunt) Add(r Rehearsal) (class Class, err error) {
	if r.Steps != nil {
		if err := writeFile(artifacts.Folder(r.Report.Folder).Sequence(), r.File()); err != nil {
			return Clean, err
		}
	}
	h.AddAccepted(r.Number, r.Report.Verdict)
	failures := Failures(r.Report)
	if len(failures) == 0 && len(r.Report.Verdict.Known) > 0 {
		return Known, r.writeReplay()
	}
	if len(failures) == 0 {
		return Clean, nil
	}
	class = Known
	// A verdict lists a limited number of findings. Those that it has only counted may be different ones.
	isComplete := r.Report.Verdict.FindingCount <= len(r.Report.Verdict.Findings)
	for _, f := range failures {
		if isComplete && h.recognize(f, r) {
			continue
		}
		class = max(class, Repeated)
		i := slices.IndexFunc(h.groups, func(g *group) bool { return g.failure.Key() == f.Key() })
		if i >= 0 {
			h.groups[i].rehearsals = appendOnce(h.groups[i].rehearsals, r.Number)
			if !h.groups[i].wordings[f.wording()] {
				h.groups[i].wordings[f.wording()] = true
				class = max(class, Reworded)
			}
			continue
		}
		class = Fresh
		g := &group{number: len(h.groups) + 1, failure: f, first: r, rehearsals: []int{r.Number}, wordings: map[string]bool{f.wording(): true}}
		h.groups = append(h.groups, g)
	}
	if class == Known {
		h.known = append(h.known, r.Number)
		r.Report.KnownLinks = h.Result().LinksOf(r.Number)
		err = artifacts.Folder(r.Report.Folder).WriteReport(r.Report) // junit.xml must agree with the exit code
	}
	for _, g := range h.groups {
		if g.first.Number == r.Number {
			err = errors.Join(err, g.writeIssue())
		}
	}
	return class, errors.Join(err, r.writeReplay())
}

// recognize reports whether an entry matches the failure, and records the matches.
func (h *Hunt) recognize(f Failure, r Rehearsal) (isKnown bool) {
	for i, entry := range h.entries {
		if entry.matches(f, r) {
			h.matched[i] = appendOnce(h.matched[i], r.Number)
			isKnown = true
		}
	}
	return isKnown
}

func appendOnce(numbers []int, n int) []int { return slices.Compact(append(numbers, n)) }

// isReported reports whether the group counts as a finding. One without a verdict does only if a replay has reproduced it.
func (g *group) isReported() bool {
	return g.failure.Kind != kindNoVerdict || g.shrunk != nil && g.shrunk.Hits > 0
}

// Result returns what the run has found.
func (h *Hunt) Result() (result report.Hunt) {
	result.KnownRehearsals = h.known
	for i, entry := range h.entries {
		result.Known = append(result.Known, report.KnownFinding{
			Kind:       string(entry.Kind),
			Link:       entry.Link,
			Reason:     entry.Reason,
			Rehearsals: append([]int{}, h.matched[i]...),
		})
	}
	for _, g := range h.groups {
		if g.isReported() {
			result.Findings = append(result.Findings, report.GroupedFinding{
				Kind:       string(g.failure.Kind),
				Text:       g.failure.summary(),
				Frames:     g.failure.Stack.Frames,
				Rehearsals: g.rehearsals,
				IssueFile:  g.issuePath(),
				Shrunk:     g.shrunk,
			})
		}
	}
	return result
}
