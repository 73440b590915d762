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
}

// class returns the group of the run's test.
func (entry RunSummary) class() testClass {
	const (
		targets = " It also met any targets that its row lists."
		age     = " A restore would lose the writes that were made after the backup, so the backup's age is the period at risk."
		loss    = " Writes that the cluster accepted after the backup was taken can still be lost, and its row counts them. " +
			"They fail a test only if it has a target for them."
	)
	r := cmp.Or(entry.report, &report.Report{})
	switch {
	case entry.Kind == report.KindRestored:
		return testClass{Title: "Restored clusters",
			Proof: "every member of a cluster that had already been restored held the backup's data. The test itself restored nothing." + targets}
	case r.Backup != nil && r.Backup.Unread:
		return testClass{Title: "Your backups in your own format",
			Proof: "your own command restored a temporary cluster, which then accepted new writes. Its keys were not compared with the " +
				"backup, and it is unknown which backup the command restored." + targets + age}
	case r.Backup != nil && r.Backup.LaterRevisions > 0:
		return testClass{Title: "Your backups with later changes",
			Proof: "your own command restored the backup and later changes into a temporary cluster, which then accepted new writes. " +
				"The keys that they left alone matched the backup. The changes themselves were not verified." + targets + age}
	case entry.hasOwnBackup():
		return testClass{Title: "Your backups",
			Proof: "the backup was restored into a temporary cluster, which then held exactly the backup's data and accepted new writes." +
				targets + age}
	case entry.Kind == report.KindObserve:
		return testClass{Title: "Recoveries of a real cluster",
			Proof: "the cluster accepted writes again, and the test's own data was unchanged up to the point that was recovered." + targets + loss}
	case r.Interrupted != nil || r.Spec.Interrupt == "restore" || r.Spec.Interrupt == "runbook":
		return testClass{Title: "Interrupted recoveries",
			Proof: "a recovery was cut off at many points, and etcd never started with incomplete data."}
	case r.Scenario != nil:
		return testClass{Title: "Simulated scenarios",
			Proof: "a temporary cluster went through all of the scenario's steps as expected, and no data was corrupted." + targets + loss}
	}
	return testClass{Title: "Simulated disasters",
		Proof: "a temporary cluster was recovered from the disaster and accepted writes again, and its data was unchanged up to the point " +
			"that was recovered." + targets + loss}
}

// hasOwnBackup reports whether the run was to test a backup of the user's, even if it did not get to read it.
func (entry RunSummary) hasOwnBackup() bool {
	return entry.backupPath != "" || entry.test.Source != "" ||
		slices.Contains([]report.Kind{report.KindBackup, report.KindCheck, report.KindRestored}, entry.Kind)
}

// testRow is a test on the history page.
type testRow struct {
	TestSummary
	Number int
	Run    historyRow   // the latest run
	Runs   []historyRow // all of them
}

// testRows returns the numbered tests, the worst results first.
func (h History) testRows(runs []historyRow) []testRow {
	rows := mapSlice(h.Tests, func(test TestSummary) testRow {
		row := testRow{TestSummary: test, Run: historyRow{RunSummary: test.latest}}
		row.Runs = mapSlice(test.runs, func(i int) historyRow { return runs[i] })
		if test.hasRun {
			row.Run = row.Runs[len(row.Runs)-1]
		}
		return row
	})
	slices.SortStableFunc(rows, func(a, b testRow) int { return cmp.Compare(a.state(), b.state()) })
	for i := range rows {
		rows[i].Number = i + 1
	}
	return rows
}

// proof says what a pass proves in some of the tests.
type proof struct {
	testClass
	Where string
}

// proofsOf returns a proof for each class of tests.
func proofsOf(rows []testRow) []proof {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row testRow) bool { return row.Run.isUnreadable })
	return mapSlice(groupBy(rows, func(row testRow) testClass { return row.Run.class() }), func(same []testRow) proof {
		return proof{testClass: same[0].Run.class(), Where: numbersText(mapSlice(same, func(row testRow) int { return row.Number }))}
	})
}

// sharedBackups lists each group of differently named tests that have checked identical backups, or returns "".
func sharedBackups(rows []testRow) string {
	digest := func(row testRow) string {
		if r := row.Run.report; row.hasRun && r != nil && r.Backup != nil {
			return cmp.Or(r.Digests.Database, r.Digests.File)
		}
		return ""
	}
	var groups []string
	for _, same := range groupBy(rows, digest) {
		names := groupBy(same, func(row testRow) string { return cmp.Or(row.Test.Name, row.Name) })
		if digest(same[0]) != "" && len(names) > 1 {
			groups = append(groups, numbersText(mapSlice(same, func(row testRow) int { return row.Number })))
		}
	}
	return strings.Join(groups, "; ")
}

// Color returns the class in whose color the test's result is shown.
func (row testRow) Color() string {
	if row.Known {
		return "skipped"
	}
	return string(colorOf(row.Result, row.Result == report.Passed && row.Run.LacksRestore()))
}

// Description says what happens in a test whose name is too short to explain it.
func (row testRow) Description() string {
	if r := row.Run.report; r != nil && r.Spec.Disaster != "" {
		return cmp.Or(r.TitleParts.Disaster, report.TitleOf(*r).Subject)
	}
	return ""
}

// testCell is a cell of a test's row.
type testCell struct {
	Name     string
	Value    string
	Limits   []string
	IsMissed bool // the value exceeds one of the limits
	Footnote footnote
}

// footnote says why a measurement may be wrong.
type footnote struct{ Mark, Text string }

// footnotesOf returns each footnote of the rows once.
func footnotesOf(rows []testRow) (notes []footnote) {
	for _, row := range rows {
		for _, cell := range row.Measurements() {
			if cell.Footnote.Mark != "" && !slices.Contains(notes, cell.Footnote) {
				notes = append(notes, cell.Footnote)
			}
		}
	}
	return notes
}

// Measurements returns the backup's age, the recovery time and the loss, each with its targets.
func (row testRow) Measurements() []testCell {
	cells := []testCell{{Name: "backup age"}, {Name: "recovery time"}, {Name: "data lost"}}
	if !row.hasRun {
		return cells
	}
	age, recovery, loss := &cells[0], &cells[1], &cells[2]
	age.Value, recovery.Value, loss.Value = row.age(), row.recoveryTime(), row.loss()
	r := cmp.Or(row.Run.report, &report.Report{})
	if r.Backup != nil && (r.Backup.AgeSource == report.AgeFromModified || r.Backup.AgeSource == report.AgeFromArchive) {
		age.Footnote = footnote{Mark: "*", Text: "Based only on the time of a file or archive entry, which copying can reset."}
	}
	if r.Runtime.Overloaded != "" && recovery.Value != "" {
		recovery.Footnote = footnote{Mark: "†", Text: "Unreliable, because the machine was overloaded."}
	}
	for _, target := range userTargets(*r) {
		cell := loss
		if target.Name == report.TargetRTO {
			cell = recovery
		} else if row.Run.hasOwnBackup() && target.Name != report.TargetMaxLost {
			cell = age
		}
		text := "max. " + wantedText(target)
		if target.Unit == report.UnitWrites {
			text = "max. " + human.Plural(target.Wanted, "write")
		}
		cell.Limits = append(cell.Limits, text)
		cell.IsMissed = cell.IsMissed || target.Result() == report.Failed
	}
	return cells
}

// recoveryTime returns the recovery time, or what is known of it.
func (row testRow) recoveryTime() string {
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
	return "unknown"
}

// age returns the age of the user's backup.
func (row testRow) age() string {
	r := row.Run.report
	switch {
	case r == nil || r.Backup == nil:
		return formatOr(row.Run.Age, human.Age, "")
	case r.Backup.Taken != nil && r.Backup.Canary == "":
		return "taken by the test"
	}
	if age, isKnown := row.backupAge(); isKnown {
		return human.Age(age)
	}
	return "unknown"
}

// loss returns the lost writes. The test of a user's backup knows them only from a comparison with the running cluster.
func (row testRow) loss() string {
	r := row.Run.report
	isCompared := r != nil && r.Backup != nil && r.Backup.Against != nil
	switch {
	case r == nil:
		return ""
	case isCompared, !row.Run.hasOwnBackup():
	case row.Run.Recovery > 0:
		return "not measured"
	default:
		return ""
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

// Why returns the reason as a sentence.
func (row testRow) Why() string {
	if row.NotRun { // the heading says it
		return ""
	}
	return sentenceStart(row.Reason)
}

// Unverified says which keys could not be compared with the user's backup, or returns "".
func (row testRow) Unverified() string {
	r := row.Run.report
	switch {
	case !row.hasRun || r == nil || r.Backup == nil:
		return ""
	case r.Backup.Unread:
		return "The keys were not compared with the backup, and the restored backup is unknown."
	case r.Backup.LaterRevisions > 0:
		return fmt.Sprintf("Not verified: %s after the backup, which changed or deleted %s.",
			human.Plural(r.Backup.LaterRevisions, "revision"), human.Plural(r.Backup.UnverifiedKeys, "key"))
	}
	return ""
}

// Earlier describes the test's earlier results that were not a pass, or returns "".
func (row testRow) Earlier() string {
	switch n := len(row.EarlierFailures); n {
	case 0:
		return ""
	case 1:
		return "Earlier result: " + row.EarlierFailures[0].String()
	default:
		return fmt.Sprintf("%d earlier runs did not pass. The last was %s", n, row.EarlierFailures[n-1])
	}
}

// Facts returns what else was measured, and the settings that tell the test from others with the same name.
func (row testRow) Facts() []Fact {
	if !row.hasRun {
		return nil
	}
	run := row.Run
	facts := []Fact{{Label: "size", Value: formatOr(run.Size, human.Size, "")}, {Label: "keys", Value: formatOr(run.Keys, formatValue, "")}}
	if row.Test.Name != "" && run.backupPath != "" {
		facts = append(facts, Fact{Label: "backup", Value: run.backupPath})
	} else if run.hasOwnBackup() && row.Test.Source != report.SourcePipe && !strings.Contains(row.Name, row.Test.Source) {
		facts = append(facts, Fact{Label: "source", Value: row.Test.Source})
	}
	scripts := Fact{Label: "scripts", Value: row.Test.Scripts}
	if row.Test.Arguments != "" { // the page is passed on, and their digest could confirm a guess of a password
		scripts.Value += ", with arguments"
	}
	facts = append(facts, Fact{Label: "cluster", Value: row.Test.Cluster}, Fact{Label: "etcd", Value: row.Test.Etcd}, scripts)
	facts = append(facts, LabelFacts(row.Labels)...)
	if r := run.report; r != nil && r.Backup != nil {
		if _, isKnown := row.backupAge(); isKnown {
			facts = append(facts, Fact{Label: "age based on", Value: withoutKeys(ageEvidence(r.Backup))})
		}
		facts = append(facts, slices.DeleteFunc(digestFacts(*r), func(f Fact) bool { return !f.IsDigest })...)
	}
	return slices.DeleteFunc(facts, func(f Fact) bool { return f.Value == "" })
}

// Past summarizes the test's runs, unless the row already shows the only one.
func (row testRow) Past() string {
	if len(row.Runs) == 0 || len(row.Runs) == 1 && row.hasRun {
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
