package benchreport

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// formatSeconds formats a measured time with at least three significant digits, so that differences of a few percent are visible.
func formatSeconds(d time.Duration) string {
	if d < 10*time.Second {
		return fmt.Sprintf("%.2fs", d.Seconds())
	}
	return fmt.Sprintf("%.1fs", d.Seconds())
}

// formatRoughTime formats an estimated time in whole seconds, unless it is short.
func formatRoughTime(d time.Duration) string {
	if d < 10*time.Second {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return fmt.Sprintf("%.0fs", d.Seconds())
}

func formatPercent(fraction float64) string { return fmt.Sprintf("%.6g%%", 100*fraction) }

func formatChange(fraction float64) string { return fmt.Sprintf("%+.1f%%", 100*fraction) }

// formatRoughSize formats an estimated size, rounded down.
func formatRoughSize(bytes int64) string {
	if bytes < 1<<30 {
		return fmt.Sprintf("%dMiB", bytes>>20)
	}
	return fmt.Sprintf("%.1fGiB", math.Floor(10*float64(bytes)/(1<<30))/10)
}

// formatValueSize formats a size exactly, in the largest unit that divides it.
func formatValueSize(bytes int) string {
	switch {
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%dMiB", bytes>>20)
	case bytes%(1<<10) == 0:
		return fmt.Sprintf("%dKiB", bytes>>10)
	}
	return fmt.Sprintf("%dB", bytes)
}

// formatThousands formats a number that is not negative with commas between groups of digits.
func formatThousands(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10)
	}
	return fmt.Sprintf("%s,%03d", formatThousands(n/1000), n%1000)
}

// mapSlice returns the result of convert for each value.
func mapSlice[T, U any](values []T, convert func(T) U) (converted []U) {
	for _, value := range values {
		converted = append(converted, convert(value))
	}
	return converted
}
