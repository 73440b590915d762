package report

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
)

// WriteBenchmark writes the summary of a benchmark: its result, the answers, and a table row for each configuration and comparison.
func WriteBenchmark(w io.Writer, b Benchmark, s Style) error {
	s.width = wrap.WidthOf(w)
	return WriteLines(w, b.styledLines(s))
}

func (b Benchmark) lines() []string { return b.styledLines(Style{}) }

func (b Benchmark) styledLines(s Style) []string {
	var lines []string
	for _, a := range b.answers() {
		lines = append(lines, fmt.Sprintf("%-20s %-9s %s", a.Question, a.Short, a.Text))
		for _, more := range a.More {
			lines = append(lines, fmt.Sprintf("%-30s %s", "", more))
		}
	}
	for _, table := range [][][]string{b.timeTable(), b.comparisonTable()} {
		if len(table) > 1 {
			header := mapSlice(table[0], strings.ToUpper)
			lines = slices.Concat(lines, []string{""}, Table(slices.Concat([][]string{header}, table[1:]), s.width))
		}
	}
	lines = append(lines, "")
	for _, f := range b.environment() {
		lines = append(lines, labelLines(f.Label+":", []string{f.Value})...)
	}
	lines = append(lines, labelLines("Labels:", labelTexts(b.Labels))...)
	for _, warning := range b.warnings() {
		lines = append(lines, "Warning: "+warning)
	}
	if b.Evidence != "" {
		lines = append(lines, "Verification: "+filepath.Join(b.Evidence, "report.html"))
	}
	lines = append(lines, "Report: "+filepath.Join(b.Folder, "report.html"))
	result := b.heading()
	if s.Color {
		word := b.Result().label()
		result = strings.Replace(result, word, colorize(word, b.color()), 1)
	}
	return slices.Concat([]string{printable(b.title()), result}, mapSlice(lines, printable))
}

// environment returns the etcd builds, the runtime and the machine.
func (b Benchmark) environment() []fact {
	var builds []string
	for _, build := range b.Builds {
		switch {
		case build.Version == "":
		case build.Name == "" || build.Name == build.Version:
			builds = append(builds, build.Version)
		default:
			builds = append(builds, build.Version+" ("+build.Name+")")
		}
	}
	m := b.Machine
	if m.OS == "" { // the benchmark has not finished
		return nil
	}
	facts := []fact{
		{Label: "etcd", Value: strings.Join(builds, ", ")},
		{Label: "etcd flags", Value: strings.Join(b.EtcdFlags, " ")},
		{Label: "Runtime", Value: cmp.Or(m.Engine, m.Runtime) + ", --dir " + m.Dir},
		{Label: "Machine", Value: fmt.Sprintf("%s, %s (%s), %s of memory",
			m.OS+"/"+m.Arch, pluralize(int64(m.CPUs), "CPU"), m.CPU, formatRoughSize(m.MemoryBytes))},
	}
	return slices.DeleteFunc(facts, func(f fact) bool { return f.Value == "" })
}

// WriteBenchmarkEnvironment writes the builds, the runtime and the machine as comments in the Go benchmark format. They are not
// configuration lines, because benchstat does not compare results whose configuration lines differ.
func WriteBenchmarkEnvironment(w io.Writer, b Benchmark) error {
	return WriteLines(w, mapSlice(b.environment(), func(f fact) string { return printable("# " + f.Label + ": " + f.Value) }))
}

// timeTable returns a header and a row for each measured configuration.
func (b Benchmark) timeTable() [][]string {
	header := []string{"Configuration", "Keys", "Samples", "Median", "95% interval", "Longest phase"}
	if b.Limits.RTO > 0 {
		header = append(header, "RTO")
	}
	rows := [][]string{header}
	for _, c := range b.measured() {
		interval := "-"
		if c.Interval != nil {
			interval = formatSeconds(c.Interval.Low) + " to " + formatSeconds(c.Interval.High)
		}
		row := []string{b.rowName(c), formatThousands(c.Keys), formatValue(len(c.Samples)), formatSeconds(c.Median), interval, c.longestPhase()}
		if b.Limits.RTO > 0 {
			row = append(row, limitLabel(b.rtoResult(c)))
		}
		rows = append(rows, row)
	}
	return withoutEmptyColumns(rows)
}

// rowName returns the size of a configuration's backup, and the settings that distinguish it from the others.
func (b Benchmark) rowName(c BenchConfiguration) string {
	c.Size = cmp.Or(c.Size, strings.ReplaceAll(formatSize(c.SizeBytes), " ", ""))
	return b.settings(c, sizeAxis|b.varying())
}

// comparisonTable returns a header and a row for each comparison.
func (b Benchmark) comparisonTable() [][]string {
	if len(b.Comparisons) == 0 {
		return nil
	}
	header := []string{"Compared", "Change", fmt.Sprintf("%.4g%% interval", 100*b.Comparisons[0].Confidence), "Phase that grew most"}
	if b.Limits.Slowdown > 0 {
		header = append(header, "Limit")
	}
	rows := [][]string{header}
	for _, c := range b.Comparisons {
		row := []string{b.rowName(b.Configurations[c.Candidate]), formatChange(c.Slowdown), c.intervalText(), "-"}
		if c.isSlower() {
			row[3] = b.phaseChange(c)
		}
		if b.Limits.Slowdown > 0 {
			row = append(row, limitLabel(c.Result))
		}
		rows = append(rows, row)
	}
	return withoutEmptyColumns(rows)
}

// WriteBenchmarkAnnotations writes GitHub workflow commands that create an annotation for the result and one for each warning.
func WriteBenchmarkAnnotations(w io.Writer, b Benchmark) error {
	level := "error"
	if b.Result() == Passed {
		level = "notice"
	}
	text := annotation(level, "etcd-drill: "+b.heading(), b.title()+"; "+b.answersText())
	for _, warning := range b.warnings() {
		text += annotation("warning", "etcd-drill", warning)
	}
	return write(w, "annotations", text)
}

func (b Benchmark) answersText() string {
	return strings.Join(mapSlice(b.answers(), func(a answer) string {
		return a.Question + " " + strings.Join(slices.Concat([]string{a.Short, a.Text}, a.More), ", ")
	}), "; ")
}

// WriteBenchmarkJUnit writes a benchmark as JUnit XML, with a test case for the result, for each verification and for each limit.
func WriteBenchmarkJUnit(w io.Writer, b Benchmark) error {
	cases := []junitCase{newBenchCase("result", b.Result(), cmp.Or(b.Failure, b.answersText()))}
	for _, c := range b.Configurations {
		verification := newBenchCase("verify "+c.Name, c.Verification, b.Failure)
		if c.Verification == "" {
			verification.Error = nil
			verification.Skipped = &junitMessage{Text: "the benchmark stopped before this configuration"}
		}
		cases = append(cases, verification)
		if b.Limits.RTO > 0 {
			cases = append(cases, newBenchCase("rto "+c.Name, b.rtoResult(c), cmp.Or(b.Failure, b.rtoText(c)+": median "+formatSeconds(c.Median))))
		}
	}
	for _, c := range b.Comparisons {
		if c.Result == "" {
			continue
		}
		text := fmt.Sprintf("limit of %s %s: %s", formatPercent(b.Limits.Slowdown), limitLabel(c.Result), b.comparisonText(c))
		if c.isSlower() {
			text += "; phase that grew most: " + b.phaseChange(c)
		}
		cases = append(cases, newBenchCase("slowdown "+b.Configurations[c.Candidate].Name, c.Result, text))
	}
	suite := newJUnitSuite(cases, b.Elapsed)
	suite.Properties = newJUnitProperties(Report{Labels: b.Labels})
	return xml.NewEncoder(w).Encode(suite)
}

func newBenchCase(name string, result Result, reason string) junitCase {
	testCase := junitCase{Class: "etcd-drill", Name: name}
	switch orNoVerdict(result) {
	case Failed:
		testCase.Failure = &junitMessage{Text: oneLine(reason)}
	case NoVerdict:
		testCase.Error = &junitMessage{Text: oneLine(reason)}
	}
	return testCase
}
