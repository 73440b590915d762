package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// ordinarySample returns the sum of what the ordinary client saw in the measurements, or nil if it did not run.
func ordinarySample(measurements []ledger.Measurement) (sum *ledger.Sample) {
	for _, m := range measurements {
		if m.Ordinary != nil {
			sum = cmp.Or(sum, &ledger.Sample{})
			sum.Add(*m.Ordinary)
		}
	}
	return sum
}

const ordinaryLabel = "one ordinary client"

// ordinaryDiffers explains the ordinary client's failures next to the gap.
const ordinaryDiffers = "This can differ from the gap: each request waits up to 5s for one member, but any member ends the gap."

// ordinaryFacts returns what the ordinary client saw. That it saw no failure means nothing if it was not running during a fault, or if
// it was stopped before its requests could time out.
func (r Report) ordinaryFacts() []fact {
	s := r.Clients.Ordinary
	if s == nil {
		return nil
	}
	sent := s.Reads.Sent + s.Writes.Sent
	text := fmt.Sprintf("none of %d requests failed", sent)
	switch {
	case len(s.Failures) > 0:
		text = sharesText(*s) + " failed, " + r.failuresText(s.Failures)
	case s.Pending > 0 || sent == 0 || r.Clients.LongestGap.AtLeast:
		return nil
	}
	return []fact{{Label: ordinaryLabel, Value: text}}
}

// ordinaryNotes says why the ordinary client's failures can differ from the gap, if the result shows that they do.
func (r Report) ordinaryNotes() []string {
	c := r.Clients
	if hasFailures := c != nil && c.Ordinary != nil && len(c.Ordinary.Failures) > 0; !hasFailures || !r.showsGap() {
		return nil
	}
	if (longestOf(c.Ordinary.Failures).Length() - c.LongestGap.Duration).Abs() < time.Second {
		return nil
	}
	return []string{ordinaryDiffers}
}

func longestOf(periods []ledger.Failures) ledger.Failures {
	return slices.MaxFunc(periods, func(a, b ledger.Failures) int { return cmp.Compare(a.Length(), b.Length()) })
}

// sharesText returns the shares of the reads and of the writes that failed, without a share of 0.
func sharesText(s ledger.Sample) string {
	var shares []string
	add := func(requests ledger.Requests, noun string) {
		if requests.Failed > 0 {
			shares = append(shares, formatShare(requests.Failed, requests.Sent)+" of "+pluralize(requests.Sent, noun))
		}
	}
	add(s.Reads, "read")
	add(s.Writes, "write")
	return strings.Join(shares, " and ")
}

// formatShare formats a positive share in whole percent, rounded down.
func formatShare(part, whole int64) string {
	if 100*part < whole {
		return "<1%"
	}
	return fmt.Sprintf("%d%%", 100*part/whole)
}

// failuresText says for how long, and after which step, requests kept failing in the longest of the periods.
func (r Report) failuresText(periods []ledger.Failures) string {
	longest := longestOf(periods)
	text := "for "
	if longest.AtLeast {
		text += "at least "
	}
	text += formatDuration(longest.Length())
	if r.Scenario != nil && len(r.Scenario.Steps) > 0 {
		i := r.stepOf(longest.From)
		text += fmt.Sprintf(" after step %d (%s)", i+1, r.Scenario.Steps[i].Text)
	}
	if len(periods) > 1 {
		text += fmt.Sprintf(", the longest of %d periods", len(periods))
	}
	return text
}
