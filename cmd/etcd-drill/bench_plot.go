package main

import (
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
)

// plotTemplate is the SVG template of the chart.
//
//go:embed bench_plot.svg
var plotTemplate string

// The chart's layout, in SVG units. The plot area must match the axes that plotTemplate draws.
const (
	plotLeft      = 60
	plotBottom    = 350
	plotWidth     = 560
	plotHeight    = 330
	legendTop     = 34 // y coordinate of the first legend entry
	legendSpacing = 16
)

// plotPoint is a backup size in MiB (X) and a restore time in seconds (Y), until draw converts it to SVG coordinates.
type plotPoint struct {
	X float64
	Y float64
}

type plotLine struct {
	Name   string
	Color  string
	Legend int // y coordinate of the legend entry
	Points []plotPoint
}

// draw writes an SVG chart of the median restore time by backup size, with one line per benchmark name. It does nothing if path is empty or
// there are no measurements.
func (r *benchResults) draw(path string) error {
	if path == "" || len(r.times) == 0 {
		return nil
	}
	var lines []plotLine
	var largest plotPoint
	colors := []string{"#1f77b4", "#d62728", "#2ca02c", "#9467bd", "#ff7f0e", "#8c564b"}
	for i, name := range slices.Sorted(maps.Keys(r.times)) {
		line := plotLine{Name: name, Color: colors[i%len(colors)], Legend: legendTop + legendSpacing*i}
		for _, size := range slices.Sorted(maps.Keys(r.times[name])) {
			durations := slices.Sorted(slices.Values(r.times[name][size]))
			point := plotPoint{X: float64(size) / (1 << 20), Y: durations[len(durations)/2].Seconds()}
			largest = plotPoint{X: max(largest.X, point.X), Y: max(largest.Y, point.Y)}
			line.Points = append(line.Points, point)
		}
		lines = append(lines, line)
	}
	sizes := newPlotAxis(largest.X, plotLeft, plotWidth)
	times := newPlotAxis(largest.Y, plotBottom, -plotHeight)
	for _, line := range lines {
		for i, point := range line.Points {
			line.Points[i] = plotPoint{X: sizes.coordinate(point.X), Y: times.coordinate(point.Y)}
		}
	}
	var svg strings.Builder
	data := map[string]any{"Sizes": sizes.ticks(), "Times": times.ticks(), "Lines": lines}
	err := template.Must(template.New("").Parse(plotTemplate)).Execute(&svg, data)
	if err = errors.Join(err, os.WriteFile(path, []byte(svg.String()), 0o644)); err != nil {
		return fmt.Errorf("write chart: %w", err)
	}
	return nil
}

// plotAxis maps values from zero to end onto SVG coordinates.
type plotAxis struct {
	start  float64 // coordinate of zero
	length float64 // negative for an axis that points up
	step   float64 // distance between tick values
	end    float64 // value of the last tick
}

// newPlotAxis returns an axis that covers largest in at most five steps. The step is 1, 2 or 5 times a power of ten.
func newPlotAxis(largest, start, length float64) plotAxis {
	step := math.Pow(10, math.Floor(math.Log10(largest))-1)
	for _, factor := range []float64{2, 2.5, 2, 2} { // the step grows to 2, 5, 10 and 20 times its initial value
		if largest/step <= 5 {
			break
		}
		step *= factor
	}
	return plotAxis{start: start, length: length, step: step, end: step * math.Ceil(largest/step)}
}

// coordinate returns the SVG coordinate of a value, rounded to one decimal place.
func (a plotAxis) coordinate(value float64) float64 {
	return math.Round(10*(a.start+a.length*value/a.end)) / 10
}

type plotTick struct {
	At    float64
	Value float64
}

// ticks returns the coordinate and value of each tick on the axis.
func (a plotAxis) ticks() []plotTick {
	var ticks []plotTick
	for i := range int(math.Round(a.end/a.step)) + 1 {
		value := float64(i) * a.step
		ticks = append(ticks, plotTick{At: a.coordinate(value), Value: math.Round(value*1e6) / 1e6}) // rounding hides floating-point error
	}
	return ticks
}
