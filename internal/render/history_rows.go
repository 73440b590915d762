package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// testClass is a group of tests in which a pass proves the same.
type testClass struct {
	Title string
	Proof string
	Loss  string // the heading of the last column
}

// class returns the group of the run's test.
func (entry RunSummary) class() testClass {
	const (
		targets = " It also met any targets that its row lists."
		loss    = " Writes that the cluster accepted after the backup was taken can still be lost, and the last column counts them. " +
			"They fail a test only if it has a target for them."
	)
	r := cmp.Or(entry.report, &report.Report{})
	switch {
	case entry.Kind == report.KindRestored:
		return testClass{Title: "Restored clusters", Loss: "backup age",
			Proof: "every member of a cluster that had already been restored held the backup's data. The test itself restored nothing." + targets}
	case entry.hasOwnBackup():
		return testClass{Title: "Your backups", Loss: "backup age",
			Proof: "the backup was restored into a temporary cluster, which then held exactly the backup's data and accepted new writes." + targets}
	case entry.Kind == report.KindObserve:
		return testClass{Title: "Recoveries of a real cluster", Loss: "data lost",
			Proof: "the cluster accepted writes again, and the test's own data was unchanged up to the point that was recovered." + targets + loss}
	case r.Interrupted != nil || r.Spec.Interrupt == "restore" || r.Spec.Interrupt == "runbook":
		return testClass{Title: "Interrupted recoveries", Loss: "data lost",
			Proof: "a recovery was cut off at many points, and etcd never started with incomplete data."}
	case r.Scenario != nil:
		return testClass{Title: "Simulated scenarios", Loss: "data lost",
			Proof: "a temporary cluster went through all of the scenario's steps as expected, and no data was corrupted." + targets + loss}
	}
	return testClass{Title: "Simulated disasters", Loss: "data lost",
		Proof: "a temporary cluster was recovered from the disaster and accepted writes again, and its data was unchanged up to the point " +
			"that was recovered." + targets + loss}
}

// hasOwnBackup reports whether the run was to test a backup of the user's, even if it did not get to read it.
func (entry RunSummary) hasOwnBackup() bool {
	return entry.backupPath != "" || entry.test.Source != "" ||
		slices.Contains([]report.Kind{report.KindBackup, report.KindCheck, report.KindRestored}, entry.Kind)
}

// testTable lists the tests of one class, the worst results first.
type testTable struct {
	testClass
	Rows   []testRow
	NotRun []string // explains the rows of the tests that did not run
}

// testRow is a test on the history page.
type testRow struct {
	TestSummary
	Number int
	Run    historyRow   // the latest run
	Runs   []historyRow // all of them
	Retire string       // how to remove a result that has not passed from the page
}

// testTables returns a table for each class of tests, the worst results first, with consecutive numbers.
func (h History) testTables(runs []historyRow) (tables []testTable) {
	rows := mapSlice(h.Tests, func(test TestSummary) testRow {
		row := testRow{TestSummary: test, Run: historyRow{RunSummary: test.latest}, Retire: h.retirement(test)}
		row.Runs = mapSlice(test.runs, func(i int) historyRow { return runs[i] })
		if !test.NotRun {
			row.Run = row.Runs[len(row.Runs)-1]
		}
		return row
	})
	slices.SortStableFunc(rows, func(a, b testRow) int { return cmp.Compare(a.state(), b.state()) })
	number := 0
	for _, same := range groupBy(rows, func(row testRow) testClass { return row.Run.class() }) {
		for i := range same {
			number++
			same[i].Number = number
		}
		tables = append(tables, testTable{testClass: same[0].Run.class(), Rows: same, NotRun: h.notRunTexts(same)})
	}
	return tables
}

// notRunTexts has a text for each command that has stopped before it reached some of the tests.
func (h History) notRunTexts(rows []testRow) []string {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row testRow) bool { return !row.NotRun })
	return mapSlice(groupBy(rows, func(row testRow) string { return row.Folder }), func(same []testRow) string {
		const format = "The command of %s stopped before it reached %s. " +
			"To retire a test that did not run, run it, or move the directory `%s` away."
		numbers := mapSlice(same, func(row testRow) int { return row.Number })
		return fmt.Sprintf(format, formatMinute(same[0].Run.At), numbersText(numbers), h.runName(same[0].latest))
	})
}

// retirement says how to remove the result of a test that has run and has not passed. It returns "" for other tests.
func (h History) retirement(test TestSummary) string {
	if test.Result == report.Passed || test.NotRun {
		return ""
	}
	move := "move its directory `" + h.runName(test.latest) + "` away"
	if len(test.runs) > 1 {
		move = "move away the directories of its runs, the latest of which is `" + h.runName(test.latest) + "`"
	}
	advice := "To retire this result, repeat the test, or " + move + "."
	if test.key.unique != "" {
		advice = "To retire this result, " + move + "."
	}
	return strings.TrimSpace(test.difference() + " " + advice)
}

// Color returns the class in whose color the test's result is shown.
func (row testRow) Color() string {
	if row.Known {
		return "skipped"
	}
	return string(row.Run.Color())
}

// Description says what happens in a test whose name is too short to explain it.
func (row testRow) Description() string {
	if r := row.Run.report; r != nil && r.Spec.Disaster != "" {
		return cmp.Or(r.TitleParts.Disaster, report.TitleOf(*r).Subject)
	}
	return ""
}

// Time returns the recovery time, or what is known of it.
func (row testRow) Time() string {
	r := row.Run.report
	if r == nil {
		return formatOr(row.Run.Recovery, human.Duration, "")
	}
	measured, unknown := report.Measure(*r, report.TargetRTO)
	switch {
	case onlyCompares(*r):
		return ""
	case report.TimesGap(*r) && (unknown == "" || report.GapUpperBound(*r) > 0):
		return "writes paused for " + timeAnswer(*r).Short
	case unknown == "":
		return human.Duration(time.Duration(measured))
	case r.RTO.Complete:
		return human.Duration(r.RTO.Total) + ", but " + unknown
	case r.RTO.AtLeast > 0:
		return "not recovered after " + human.ShortDuration(r.RTO.AtLeast)
	}
	return "not measured"
}

// Loss returns the age of the user's backup, or else the lost writes.
func (row testRow) Loss() string {
	r := row.Run.report
	hasBackup := r != nil && r.Backup != nil
	switch {
	case hasBackup && r.Backup.Taken != nil && r.Backup.Canary == "":
		return "taken by the test"
	case hasBackup:
		if age, isKnown := row.backupAge(); isKnown {
			return human.Age(age)
		}
		return "unknown"
	case r == nil || row.Run.hasOwnBackup():
		return formatOr(row.Run.Age, human.Age, "")
	}
	writes, unknown := report.Measure(*r, report.TargetMaxLost)
	if writes > 0 && unknown == "" && uncountedLoss(*r) == "" {
		return human.Plural(writes, "write") + " (last " + human.ShortDuration(r.Verdict.Loss.Window) + ")"
	}
	return strings.ToLower(lossAnswer(*r).Short)
}

// backupAge returns the age of the user's backup. Unlike a target, it also dates a backup that was rejected before any phase ended.
func (row testRow) backupAge() (age time.Duration, isKnown bool) {
	r := *row.Run.report
	if len(r.Phases) == 0 {
		r.Phases = []report.Phase{{StartedAt: r.Execution.StartedAt}}
	}
	age, unknown := report.BackupAge(r)
	return age, unknown == ""
}

// Reason returns why the latest run did not pass. The operation that an interruption has hit is left to the run's report.
func (row testRow) Reason() string {
	if r := row.Run.report; r != nil && r.Stopped != "" && row.Result == report.NoVerdict {
		return "the test was stopped before it had a result: " + r.Stopped
	}
	return row.Run.Reason
}

// Targets returns the targets of the latest run, without the missed ones, which Reason lists.
func (row testRow) Targets() []report.Target {
	if row.Run.report == nil {
		return nil
	}
	return slices.DeleteFunc(userTargets(*row.Run.report), func(t report.Target) bool { return t.Result() == report.Failed })
}

// Facts returns what else was measured, and the settings that tell the test from others with the same name.
func (row testRow) Facts() []Fact {
	run := row.Run
	facts := []Fact{{Label: "size", Value: formatOr(run.Size, human.Size, "")}, {Label: "keys", Value: formatOr(run.Keys, formatValue, "")}}
	if !run.At.IsZero() {
		facts = slices.Insert(facts, 0, Fact{Label: "tested", Value: formatMinute(run.At)})
	}
	if run.hasOwnBackup() && row.Test.Source != report.SourcePipe && !strings.Contains(row.Name, row.Test.Source) {
		facts = append(facts, Fact{Label: "source", Value: row.Test.Source})
	}
	facts = append(facts, Fact{Label: "cluster", Value: row.Test.Cluster}, Fact{Label: "etcd", Value: row.Test.Etcd},
		Fact{Label: "scripts", Value: row.Test.Scripts})
	facts = append(facts, LabelFacts(row.Labels)...)
	if r := run.report; r != nil && r.Backup != nil {
		if _, isKnown := row.backupAge(); isKnown {
			facts = append(facts, Fact{Label: "age based on", Value: ageEvidence(r.Backup)})
		}
		facts = append(facts, slices.DeleteFunc(digestFacts(*r), func(f Fact) bool { return !f.IsDigest })...)
	}
	return slices.DeleteFunc(facts, func(f Fact) bool { return f.Value == "" })
}

// Past summarizes the test's runs, unless the row already shows the only one.
func (row testRow) Past() string {
	if len(row.Runs) == 0 || len(row.Runs) == 1 && !row.NotRun {
		return ""
	}
	summary := summarizeRuns(mapSlice(row.Runs, func(run historyRow) RunSummary { return run.RunSummary }))
	text := "All runs of this test: " + summary.String()
	if summary.Median > 0 {
		text += "; median recovery time " + human.Duration(summary.Median)
	}
	for _, run := range slices.Backward(row.Runs) {
		if run.Result == report.Passed && row.Result != report.Passed {
			text += fmt.Sprintf("; last passed %s", formatMinute(run.At))
			break
		}
	}
	return strings.TrimSpace(text + ". " + longestGapText(row.Runs))
}
