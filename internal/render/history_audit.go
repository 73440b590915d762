package render

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// This file decides the rows of an audit's entries. Only an entry's latest attempt can count, and only if it has the plan's settings and
// belongs to the current round.

// Audit is what an audit has stored in its directory.
type Audit struct {
	report.Audit
	Folder   string
	Attempts []*Attempt
}

// Attempt is one execution of an entry's command. Its runs refer to it.
type Attempt struct {
	report.AuditAttempt
	Folder  string
	Planned []report.Report
	Skipped []report.SkippedScenario
}

// PlanChange is an entry that has left an audit's plan, or whose settings have changed.
type PlanChange struct {
	Name string `json:"name"`
	// Failure is the entry's last result before the change. It is nil if that was not a failure.
	Failure *PastFailure `json:"failure,omitempty"`
}

// auditEntries finds the attempts and the runs of an audit's entries.
type auditEntries struct {
	*Audit
	all      []RunSummary
	runs     map[*Attempt][]int    // positions in all
	attempts map[string][]*Attempt // by name, oldest first
}

func (h History) entriesOf(a *Audit) auditEntries {
	e := auditEntries{Audit: a, all: h.Runs, runs: map[*Attempt][]int{}, attempts: map[string][]*Attempt{}}
	for i, run := range h.Runs {
		e.runs[run.Attempt] = append(e.runs[run.Attempt], i)
	}
	for _, attempt := range slices.SortedStableFunc(slices.Values(a.Attempts), func(x, y *Attempt) int { return x.Number - y.Number }) {
		e.attempts[attempt.Test.Name] = append(e.attempts[attempt.Test.Name], attempt)
	}
	return e
}

// Pending returns the entries of the audit that have not passed.
func (h History) Pending(a *Audit) []report.AuditTest {
	entries := h.entriesOf(a)
	return slices.DeleteFunc(slices.Clone(a.Plan.Tests), func(entry report.AuditTest) bool {
		return worstOf(entries.tests(entry)) == report.Passed
	})
}

// WithAudits returns the history with the tests of the audits' plans, which precede the other tests.
func (h History) WithAudits(audits ...*Audit) History {
	var planned []TestSummary
	others := slices.Clone(h.Tests)
	for _, a := range audits {
		prefix := h.runName(RunSummary{Folder: a.Folder}) + ": "
		if filepath.Clean(a.Folder) == filepath.Clean(h.Folder) {
			h.Audit = &a.Audit
			prefix = ""
		}
		entries := h.entriesOf(a)
		var tests []TestSummary
		for _, entry := range a.Plan.Tests {
			tests = append(tests, entries.tests(entry)...)
			if current := entries.current(entry); current != nil {
				h.Skipped = slices.Concat(h.Skipped, current.Skipped)
			}
			if failure := entries.failureWithOtherSettings(entry); failure != nil {
				h.Changed = append(h.Changed, PlanChange{Name: prefix + entry.Name, Failure: failure})
			}
		}
		for _, name := range entries.withdrawn() {
			h.Withdrawn = append(h.Withdrawn, PlanChange{Name: prefix + name, Failure: entries.lastFailure(entries.attempts[name])})
		}
		others = absorb(tests, others, a.Folder)
		for _, test := range tests {
			test.Name = prefix + test.Name
			planned = append(planned, test)
		}
	}
	if h.Tests = append(planned, others...); len(h.Tests) > 0 {
		h.Result = worstOf(h.Tests)
	}
	return h
}

// absorb adds the tests that were run by hand in an audit's directory to the past of the entry with the same name, and returns the
// remaining ones. Their settings are unknown, so they cannot make an entry pass. A failure remains until the audit has repeated the test.
func absorb(planned, others []TestSummary, folder string) (remaining []TestSummary) {
	byKey := map[testKey]*TestSummary{}
	for i, test := range planned {
		byKey[namedKey(test.Test, test.Kind)] = &planned[i]
	}
	for _, other := range others {
		entry := byKey[namedKey(other.Test, other.Kind)]
		relative, err := filepath.Rel(folder, other.Folder)
		isNamesake := entry != nil && err == nil && filepath.IsLocal(relative)
		if !isNamesake || other.Result != report.Passed && !other.At.Before(entry.At) {
			remaining = append(remaining, other)
			continue
		}
		entry.EarlierFailures = slices.Concat(other.failures(), entry.EarlierFailures)
	}
	return remaining
}

// current returns the attempt that counts for the entry, or nil.
func (e auditEntries) current(entry report.AuditTest) *Attempt {
	attempts := e.attempts[entry.Name]
	if len(attempts) == 0 {
		return nil
	}
	latest := attempts[len(attempts)-1]
	if latest.Round != e.Round || latest.Test.Settings != entry.Settings || latest.Test.Command != entry.Command {
		return nil
	}
	return latest
}

// tests returns the entry's rows, of which there is at least one, with the runs and the failures of its earlier attempts.
func (e auditEntries) tests(entry report.AuditTest) []TestSummary {
	earlier := e.attempts[entry.Name]
	tests := []TestSummary{testWithoutRun(entry, e.Folder)}
	tests[0].NotRun = true
	tests[0].Reason = "the audit has not run this test with its present settings"
	if current := e.current(entry); current != nil {
		tests = e.testsOfAttempt(current)
		earlier = earlier[:len(earlier)-1]
	}
	byPart := map[string]int{} // the first row inherits the parts that no longer exist
	for i, test := range tests {
		byPart[test.Test.Part] = i
	}
	for _, attempt := range slices.Backward(earlier) {
		for _, past := range e.testsOfAttempt(attempt) {
			test := &tests[byPart[past.Test.Part]]
			test.runs = slices.Concat(past.runs, test.runs)
			test.EarlierFailures = slices.Concat(past.failures(), test.EarlierFailures)
		}
	}
	return tests
}

// testWithoutRun returns a row without a verdict for the entry.
func testWithoutRun(entry report.AuditTest, folder string) TestSummary {
	test := TestSummary{latest: RunSummary{Folder: folder, Kind: report.KindRehearsal, test: report.Test{Name: entry.Name}}}
	if entry.Command == "check" {
		test.latest.Kind = report.KindCheck
	}
	return test.completed()
}

// testsOfAttempt returns at least one row. Together, the rows are no better than the result of the attempt's command.
func (e auditEntries) testsOfAttempt(a *Attempt) []TestSummary {
	runs := e.runs[a]
	tests := testsOf(e.all, runs, a.Planned)
	for i, test := range tests {
		tests[i].Test.Name = a.Test.Name // an unreadable run has none
		tests[i].Name = partName(a.Test.Name, test.latest)
		tests[i].At = cmp.Or(test.At, a.StartedAt)
	}
	result, reason := a.Result, cmp.Or(a.Problem, "the command did not pass")
	isMissingRuns := len(runs) < a.Runs || len(runs) == 0
	switch {
	case result == "":
		result, reason = report.NoVerdict, "this test is still running, or the audit was stopped"
	case result == report.Passed && isMissingRuns:
		result, reason = report.NoVerdict, "the results of this test are missing"
	}
	if len(tests) > 0 && report.WorstResult(worstOf(tests), result) == worstOf(tests) {
		return tests
	}
	if len(tests) != 1 {
		tests = append(tests, testWithoutRun(a.Test, a.Folder))
		tests[len(tests)-1].At = a.StartedAt
	}
	command := &tests[len(tests)-1]
	if command.Known || command.Reason == "" {
		command.Reason = auditorText(reason)
	}
	command.Result = result
	command.Known = false
	command.NotRun = false
	return tests
}

// lastFailure returns the worst failure of the last of the attempts that has shown anything, or nil if that has passed.
func (e auditEntries) lastFailure(attempts []*Attempt) *PastFailure {
	for _, attempt := range slices.Backward(attempts) {
		tests := e.testsOfAttempt(attempt)
		worst := slices.MinFunc(tests, func(a, b TestSummary) int { return a.state() - b.state() })
		switch {
		case worst.Result == report.Passed:
			return nil
		case attempt.Result != "" || worst.Result == report.Failed: // an interruption is no failure, and hides none
			return &PastFailure{At: worst.At, Result: worst.Result, Reason: worst.Reason}
		}
	}
	return nil
}

// failureWithOtherSettings returns the latest failure with different settings that no pass with those settings has followed, or nil.
func (e auditEntries) failureWithOtherSettings(entry report.AuditTest) (latest *PastFailure) {
	for _, same := range groupBy(e.attempts[entry.Name], func(a *Attempt) string { return a.Test.Settings }) {
		if same[0].Test.Settings != entry.Settings {
			latest = cmp.Or(e.lastFailure(same), latest)
		}
	}
	return latest
}

// withdrawn returns the sorted names of the entries that the plan no longer has.
func (e auditEntries) withdrawn() []string {
	names := slices.Concat(e.Withdrawn, mapSlice(e.Attempts, func(a *Attempt) string { return a.Test.Name }))
	isPlanned := map[string]bool{}
	for _, entry := range e.Plan.Tests {
		isPlanned[entry.Name] = true
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return isPlanned[name] })
}

// headline returns the history's result, for example "PASSED, 1 withdrawn after failing".
func (h History) headline() string {
	withoutFailure := len(slices.DeleteFunc(slices.Clone(h.Withdrawn), func(c PlanChange) bool { return c.Failure != nil }))
	parts := []string{resultLabel(h.Result)}
	add := func(count int, words string) {
		if count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count, words))
		}
	}
	add(len(h.Withdrawn)-withoutFailure, "withdrawn after failing")
	add(withoutFailure, "withdrawn")
	add(len(h.Changed), "changed after failing")
	return strings.Join(parts, ", ")
}

// changeRow describes a PlanChange.
type changeRow struct{ Label, Name, Text string }

// changeRows lists the withdrawn and the changed entries.
func (h History) changeRows() (rows []changeRow) {
	for _, c := range h.Withdrawn {
		text := "It was removed from the plan, and does not count."
		if c.Failure != nil {
			text += " Its last result was " + c.Failure.String()
		}
		rows = append(rows, changeRow{Label: "WITHDRAWN", Name: c.Name, Text: text})
	}
	for _, c := range h.Changed {
		text := "Its settings or scripts were changed after the result " + c.Failure.String()
		rows = append(rows, changeRow{Label: "CHANGED", Name: c.Name, Text: text})
	}
	return rows
}
