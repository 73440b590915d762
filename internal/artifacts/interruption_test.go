package artifacts

import (
	"strings"
	"testing"
	"time"
)

func TestInterruptionIsReportedOnlyAfterItHappened(t *testing.T) {
	start := time.Now()
	restore := []Event{
		{Name: EventStruck},
		{Name: EventPlanned},
		{Name: EventEntered, At: start, Text: "restore, which will be interrupted after 200ms"},
		{Name: EventPlanned, At: start.Add(250 * time.Millisecond)},
	}
	compaction := []Event{{Name: EventEntered, Text: "compaction, after 1ms"}, {Name: EventStruck}}
	for want, events := range map[string][]Event{"killed after 250ms": restore, "compaction": compaction} {
		if got := describeInterruption(events, want != "compaction"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := describeInterruption(events[:len(events)-1], want != "compaction"); got != "" {
			t.Errorf("got %q before the interruption", got)
		}
	}
}
