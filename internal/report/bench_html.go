package report

import (
	_ "embed"
	"html/template"
	"io"
	"slices"
	"strings"
)

var (
	//go:embed bench.html
	benchPageTemplate string
	//go:embed bench_plot.svg
	benchPlotTemplate string
	//go:embed bench_charts.svg
	benchChartTemplates string
	//go:embed bench.css
	benchStyle string
	//go:embed bench_charts.css
	benchChartStyle string
)

// benchView is the data for bench.html and bench_plot.svg.
type benchView struct {
	Benchmark
	Style       template.CSS
	Heading     string
	Color       Result
	Unreliable  bool
	Title       string
	Answers     []answer
	Warnings    []string
	Environment []fact
	Record      []fact
	Times       [][]string
	Compared    [][]string
	PhaseTimes  [][]string
	TimeCharts  []timeChart
	PhaseChart  *phaseChart
}

func (b Benchmark) view(style string) benchView {
	record := []fact{
		{Label: "date", Value: formatTime(b.Execution.StartedAt)},
		{Label: "duration", Value: formatDuration(b.Elapsed)},
		{Label: "host", Value: b.Execution.Host},
		{Label: "user", Value: b.Execution.User},
		{Label: "etcd-drill version", Value: b.ToolVersion},
	}
	for _, f := range b.environment() {
		record = append(record, fact{Label: strings.ToLower(f.Label), Value: f.Value})
	}
	for _, build := range b.Builds {
		if build.Etcd != build.Version {
			record = append(record, fact{Label: strings.TrimSpace("build " + build.Name), Value: build.Etcd})
		}
	}
	record = slices.DeleteFunc(record, func(f fact) bool { return f.Value == "" })
	return benchView{
		Benchmark:   b,
		Style:       template.CSS(style), //nolint:gosec // an embedded file
		Heading:     b.heading(),
		Color:       b.color(),
		Unreliable:  b.interference() != "",
		Title:       b.title(),
		Answers:     b.answers(),
		Warnings:    b.warnings(),
		Environment: b.environment(),
		Record:      append(record, labelFacts(b.Labels)...),
		Times:       b.timeTable(),
		Compared:    b.comparisonTable(),
		PhaseTimes:  b.phaseTable(),
		TimeCharts:  b.timeCharts(),
		PhaseChart:  b.phaseChart(),
	}
}

// WhiskerCaption describes the lines that the charts draw around the medians. It is empty if there are none.
func (v benchView) WhiskerCaption() string {
	switch {
	case slices.ContainsFunc(v.measured(), func(c BenchConfiguration) bool { return c.Interval != nil }):
		return "Thick lines are 95% confidence intervals of the median. Thin lines span all samples."
	case slices.ContainsFunc(v.measured(), func(c BenchConfiguration) bool { return len(c.Samples) > 1 }):
		return "Thin lines span all samples."
	}
	return ""
}

// phaseTable returns a header, and a row with the phases' medians for each measured configuration.
func (b Benchmark) phaseTable() [][]string {
	names := b.phaseNames()
	rows := [][]string{append([]string{"Configuration"}, mapSlice(names, stepLabel)...)}
	for _, c := range b.measured() {
		rows = append(rows, append([]string{b.rowName(c)}, mapSlice(names, func(name string) string { return formatSeconds(c.phase(name)) })...))
	}
	return rows
}

func benchFunctions() template.FuncMap {
	return template.FuncMap{
		"line":  oneLine,
		"prose": prose,
		"row":   func(top, height, index int) int { return top + height*index },
	}
}

// WriteBenchmarkHTML writes a benchmark as a self-contained HTML document without scripts.
func WriteBenchmarkHTML(w io.Writer, b Benchmark) error {
	return writePage(w, benchPageTemplate+benchChartTemplates, benchFunctions(), b.view(pageStyle+benchChartStyle+benchStyle))
}

// WriteBenchmarkSVG writes the charts of the HTML report as one SVG image. The benchmark must have samples.
func WriteBenchmarkSVG(w io.Writer, b Benchmark) error {
	// The heights of the parts of bench_plot.svg.
	const (
		header     = 100
		timeChart  = 350
		legendRow  = 18
		phaseFrame = 160
		phaseRow   = 46
	)
	// Most image viewers and converters do not support CSS variables.
	lightTheme := strings.NewReplacer(
		"var(--page)", "#ffffff", "var(--ink)", "#1b2027", "var(--faint)", "#59636e", "var(--line)", "#d4d9df", "var(--bad)", "#c0282d")
	plot := struct {
		benchView
		Tops   []int // of each time chart, and then of the phase chart
		Height int
	}{benchView: b.view(lightTheme.Replace(benchChartStyle)), Tops: []int{header}}
	for i, chart := range plot.TimeCharts {
		plot.Tops = append(plot.Tops, plot.Tops[i]+timeChart+legendRow*len(chart.Series))
	}
	plot.Height = plot.Tops[len(plot.TimeCharts)] + phaseFrame + phaseRow*len(plot.PhaseChart.Bars)
	return writePage(w, benchPlotTemplate+benchChartTemplates, benchFunctions(), plot)
}
