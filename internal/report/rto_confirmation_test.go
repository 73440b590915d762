package report

import (
	"strings"
	"testing"
	"time"
)

func TestAnswerShowsUncountedConfirmation(t *testing.T) {
	whole := RTO{Complete: true, Total: 25 * time.Second, Parts: []Part{{Name: PartDetect, Duration: 23 * time.Second}}}
	r := Report{RTO: DeductConfirmation(whole, 12*time.Second)}
	if got := r.timeAnswer(); !strings.HasPrefix(got.Short, "13") || !strings.Contains(strings.Join(got.More, ""), "excludes 12") {
		t.Errorf("got %+v, want 13s and a note about 12s", got)
	}
}
