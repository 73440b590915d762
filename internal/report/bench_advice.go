package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// A restore is very slow if it exceeds the median by both slowFactor and slowMargin. The margin is for small backups, whose time can
// triple through etcd's randomized election timeout and a split vote.
const (
	slowFactor = 3
	slowMargin = 3 * time.Second
)

// slowRestoreWarnings returns a warning for each configuration with very slow restores, which affect neither a median nor a comparison.
func (b Benchmark) slowRestoreWarnings() (warnings []string) {
	for _, c := range b.measured() {
		limit := max(slowFactor*c.Median, c.Median+slowMargin)
		slow := slices.DeleteFunc(slices.Clone(c.Samples), func(sample RTO) bool { return sample.Total <= limit })
		if len(slow) == 0 {
			continue
		}
		text := fmt.Sprintf("%d of %d restores", len(slow), len(c.Samples))
		if len(b.Configurations) > 1 {
			text += " (" + b.describe(c, allAxes) + ")"
		}
		verb := "were"
		if len(slow) == 1 {
			verb = "was"
		}
		slowest := slices.MaxFunc(slow, func(x, y RTO) int { return cmp.Compare(x.Total, y.Total) })
		text += fmt.Sprintf(" %s very slow, which the median of %s does not show. The slowest took %s",
			verb, formatSeconds(c.Median), formatSeconds(slowest.Total))
		if phase := c.delayedPhase(slowest); phase != "" {
			text += fmt.Sprintf(", with most of the delay in the phase %q", stepLabel(phase))
		}
		warnings = append(warnings, text)
	}
	return warnings
}

// delayedPhase returns the phase that accounts for most of the time by which a sample exceeds the median, or "" if there is none.
func (c BenchConfiguration) delayedPhase(sample RTO) string {
	for _, part := range sample.Parts {
		if part.Name != PartAgree && part.Duration-c.phase(part.Name) > (sample.Total-c.Median)/2 {
			return part.Name
		}
	}
	return ""
}
