package benchreport

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// fitLine is a series' estimate in a timeChart.
type fitLine struct {
	// Start, Reach and Limit are the line at size zero, at Estimate.Reach and at Estimate.ValidBytes, as far as the chart extends. Band is
	// the polygon of its range, from 0 to 100 on each axis.
	Start, Reach, Limit position
	Band                string
	// Beyond has the segments of the lower bound from Limit to the chart's edge.
	Beyond []Range[position]
	Marks  []fitMark
}

type position struct{ X, Y percent }

// fitMark is the estimate at a milestone.
type fitMark struct {
	position
	Text    string
	AtLeast bool
}

// estimateChart returns the chart of the fitted lines up to the last milestone. There must be an estimate.
func (b Benchmark) estimateChart() timeChart {
	const maxHeadroom = 3 // for the RTO, as a multiple of the longest time
	inGiB := func(c Configuration) float64 { return float64(c.SizeBytes) / gibibyte }
	xScale := newLinearScale(max(float64(milestones()[1].gibibytes), slices.Max(mapSlice(b.measured(), inGiB))))
	end := int64(xScale.end * gibibyte)
	longest := b.timeScale().end
	for _, e := range b.fitted() {
		longest = max(longest, e.at(end).Seconds(), e.at(min(end, e.ValidBytes)).Interval.High.Seconds())
	}
	if b.Limits.RTO.Seconds() < maxHeadroom*longest {
		longest = max(longest, b.Limits.RTO.Seconds())
	}
	yScale := newLinearScale(1.05 * longest) // with room for the last label
	chart := b.newTimeChart(sizeAxis, inGiB, xScale, yScale)
	chart.Title = "Estimated recovery time by backup size"
	chart.XTitle = "backup size (GiB)"
	largest := slices.Max(mapSlice(b.measured(), func(c Configuration) int64 { return c.SizeBytes }))
	chart.Caption = fmt.Sprintf("Only the round points were measured, up to %s. The line is fitted to them. Its range is the 95%% confidence "+
		"interval of the slope, and excludes the error of extrapolating.", formatRoughSize(largest))
	at := func(bytes int64, d time.Duration) position {
		return position{X: xScale.across(float64(bytes) / gibibyte), Y: yScale.up(d.Seconds())}
	}
	for _, e := range b.fitted() {
		name := b.describe(b.Configurations[e.Configuration], allAxes&^sizeAxis)
		series := &chart.Series[slices.IndexFunc(chart.Series, func(s timeSeries) bool { return s.Name == name })]
		series.Shift = 0
		series.Fit = e.line(end, at)
		for _, m := range milestones() {
			p := b.timeAt(e, m)
			text := fmt.Sprintf("%d GiB: %s", m.gibibytes, p)
			mark := fitMark{position: at(m.gibibytes*gibibyte, p.Duration), Text: text, AtLeast: p.Basis == basisLowerBound}
			series.Fit.Marks = append(series.Fit.Marks, mark)
			series.Name += "; " + text
		}
	}
	if slices.ContainsFunc(b.fitted(), func(e Estimate) bool { return e.Reach() < min(end, e.ValidBytes) }) {
		chart.Caption += " The dashed part is beyond twice the measured sizes, so it does not show that a target is met."
	}
	if slices.ContainsFunc(b.fitted(), func(e Estimate) bool { return e.ValidBytes < end }) {
		chart.Caption += " The dotted part is only a lower bound. " + b.beyondFit() + "."
	}
	if b.Limits.RTO > 0 && chart.RTO == nil {
		chart.Caption += " The RTO of " + human.CompactDuration(b.Limits.RTO) + " is above this chart."
	}
	unmeasured := slices.DeleteFunc(milestones(), func(m milestone) bool { return !b.needsMeasurement(m) })
	if len(unmeasured) > 0 {
		chart.Caption += " To measure the marked sizes, repeat the benchmark with `--sizes " +
			strings.Join(mapSlice(unmeasured, milestone.size), ",") + "`."
	}
	return chart
}

// line returns the estimate's positions in a chart that ends at a size.
func (e Estimate) line(end int64, at func(bytes int64, d time.Duration) position) *fitLine {
	onLine := func(bytes int64) position { return at(bytes, e.at(bytes).Duration) }
	limit := min(end, e.ValidBytes)
	last := e.at(limit)
	line := &fitLine{Start: onLine(0), Reach: onLine(min(end, e.Reach())), Limit: onLine(limit)}
	for _, corner := range []position{line.Start, at(limit, last.Interval.Low), at(limit, last.Interval.High)} {
		line.Band += fmt.Sprintf("%.2f,%.2f ", float64(corner.X), float64(corner.Y))
	}
	if limit < end {
		// The lower bound is level until the lowest slope has caught up with the line's end.
		bend := onLine(int64(min(float64(limit)*float64(e.PerGiB)/float64(e.Interval.Low), float64(end))))
		line.Beyond = []Range[position]{{Low: line.Limit, High: bend}, {Low: bend, High: onLine(end)}}
	}
	return line
}
