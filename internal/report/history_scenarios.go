package report

import (
	"cmp"
	"slices"
)

// scenarioBatch is the run of several scenario files with which a history ends.
type scenarioBatch struct {
	Summary
	planned int
}

// EndingWith returns a history whose page starts with the result of a run of scenarios, of which planned were to run. The stored runs
// alone do not show which of them belong to that run, or which failures were known.
func (h History) EndingWith(s Summary, planned int) History {
	h.batch = &scenarioBatch{Summary: s, planned: planned}
	return h
}

// overallResult is the result in the heading of the history page.
type overallResult struct {
	Result Result
	Text   string
}

// Label returns the display form of the result.
func (o overallResult) Label() string { return o.Result.label() }

// scenarioTable is a list of scenarios on the history page, the worst results first.
type scenarioTable struct {
	Title   string
	Rows    []scenarioRow
	Skipped []SkippedScenario
}

// scenarioRow is one scenario, with the run that represents it.
type scenarioRow struct {
	KindSummary
	Run     historyRow
	IsKnown bool
}

// rank orders the rows by how much attention they need.
func (row scenarioRow) rank() int {
	order := []string{Failed.label(), NoVerdict.label(), labelKnown, Passed.label()}
	if row.IsKnown {
		return slices.Index(order, labelKnown)
	}
	return slices.Index(order, row.Run.Result.label())
}

func byRank(a, b scenarioRow) int { return cmp.Compare(a.rank(), b.rank()) }

// addScenarios adds the tables of scenarios and the overall result. It must follow the summaries of the other runs.
func (v *historyView) addScenarios(h History, rows []historyRow) {
	if len(h.Scenarios) == 0 {
		return
	}
	v.IsOneRound = len(h.Scenarios) == len(rows) && len(v.Kinds) == 0
	var inBatch, others []scenarioRow
	for _, summary := range h.Scenarios {
		runs := rowsOf(rows, summary.Kind, summary.Scenario)
		if candidates := h.batch.rowsAmong(summary, runs); len(candidates) > 0 {
			inBatch = append(inBatch, slices.MinFunc(candidates, byRank))
		} else {
			others = append(others, scenarioRow{KindSummary: summary, Run: runs[len(runs)-1]})
		}
	}
	slices.SortStableFunc(inBatch, byRank)
	slices.SortStableFunc(others, byRank)
	if h.batch == nil {
		v.Scenarios = []scenarioTable{{Title: "Scenarios", Rows: others}}
		v.Overall = latestResult(others, v.Kinds)
		return
	}
	v.Scenarios = []scenarioTable{{Title: "Scenarios", Rows: inBatch, Skipped: h.batch.skippedScenarios()}}
	if len(others) > 0 {
		v.Scenarios = append(v.Scenarios, scenarioTable{Title: "Scenarios of other runs", Rows: others})
	}
	v.Overall = &overallResult{Result: h.batch.Result(), Text: h.batch.scenariosTotal(h.batch.planned)}
	if len(h.batch.Drills) < h.batch.planned {
		v.Overall.Result = WorstResult(v.Overall.Result, NoVerdict)
	}
}

// rowsAmong returns a row for each of a scenario's runs that belongs to the batch. b may be nil.
func (b *scenarioBatch) rowsAmong(summary KindSummary, runs []historyRow) (rows []scenarioRow) {
	if b == nil {
		return nil
	}
	for _, run := range runs {
		if i := slices.IndexFunc(b.Drills, func(r Report) bool { return r.RunID == run.runID }); i >= 0 {
			rows = append(rows, scenarioRow{KindSummary: summary, Run: run, IsKnown: b.isKnown(i)})
		}
	}
	return rows
}

// latestResult combines the latest runs of all scenarios and of all other kinds of tests.
func latestResult(scenarios []scenarioRow, kinds []kindView) *overallResult {
	latest := slices.Concat(
		mapSlice(scenarios, func(row scenarioRow) historyRow { return row.Run }),
		mapSlice(kinds, func(kind kindView) historyRow { return kind.Latest }),
	)
	var tally Tally
	for _, run := range latest {
		tally.add(run.RunSummary)
	}
	result := WorstResult(mapSlice(latest, func(run historyRow) Result { return run.Result })...)
	return &overallResult{Result: result, Text: "Latest run of each test: " + tally.String()}
}
