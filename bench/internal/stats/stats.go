// Package stats summarizes the measurements of the benchmarks.
package stats

import "slices"

// Median returns the middle value, or the mean of the two middle values. There must be at least one value.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
