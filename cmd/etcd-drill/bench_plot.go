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

// plotPage is the picture. The origin of the plot is at 60, 350; it is 560 wide and 330 high.
//
//go:embed bench_plot.svg
var plotPage string

type plotPoint struct{ X, Y float64 }

type plotLine struct {
	Name, Colour string
	Legend       int // the height of its name
	Points       []plotPoint
}

// draw draws the median times by size to an SVG file, a line for each name. Without a path or a time it draws nothing.
func (r *benchResults) draw(path string) error {
	if path == "" || len(r.times) == 0 {
		return nil
	}
	var lines []plotLine
	var largest plotPoint
	colours := []string{"#1f77b4", "#d62728", "#2ca02c", "#9467bd", "#ff7f0e", "#8c564b"}
	for i, name := range slices.Sorted(maps.Keys(r.times)) {
		line := plotLine{Name: name, Colour: colours[i%len(colours)], Legend: 34 + 16*i}
		for _, size := range slices.Sorted(maps.Keys(r.times[name])) {
			all := slices.Sorted(slices.Values(r.times[name][size]))
			point := plotPoint{float64(size) / (1 << 20), all[len(all)/2].Seconds()}
			largest = plotPoint{max(largest.X, point.X), max(largest.Y, point.Y)}
			line.Points = append(line.Points, point)
		}
		lines = append(lines, line)
	}
	sizes, times := newPlotAxis(largest.X, 60, 560), newPlotAxis(largest.Y, 350, -330)
	for _, line := range lines {
		for i, point := range line.Points {
			line.Points[i] = plotPoint{sizes.at(point.X), times.at(point.Y)}
		}
	}
	var page strings.Builder
	parts := map[string]any{"Sizes": sizes.marks(), "Times": times.marks(), "Lines": lines}
	err := template.Must(template.New("").Parse(plotPage)).Execute(&page, parts)
	if err = errors.Join(err, os.WriteFile(path, []byte(page.String()), 0o644)); err != nil {
		return fmt.Errorf("draw picture: %w", err)
	}
	return nil
}

// plotAxis begins at zero and ends with a mark.
type plotAxis struct{ start, length, step, end float64 }

// newPlotAxis has up to five steps of 1, 2 or 5 times a power of ten, so that the largest value fits.
func newPlotAxis(largest, start, length float64) plotAxis {
	step := math.Pow(10, math.Floor(math.Log10(largest))-1)
	for _, factor := range []float64{2, 2.5, 2, 2} {
		if largest/step <= 5 {
			break
		}
		step *= factor
	}
	return plotAxis{start, length, step, step * math.Ceil(largest/step)}
}

// at returns where a value lies in the picture.
func (a plotAxis) at(value float64) float64 {
	return math.Round(10*(a.start+a.length*value/a.end)) / 10
}

type plotMark struct{ At, Value float64 }

func (a plotAxis) marks() (all []plotMark) {
	for i := range int(math.Round(a.end/a.step)) + 1 {
		all = append(all, plotMark{a.at(float64(i) * a.step), math.Round(float64(i)*a.step*1e6) / 1e6})
	}
	return all
}
