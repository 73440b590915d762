package report

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestHistoryShowsWhyARunDidNotPass(t *testing.T) {
	passed := Report{RunID: "1", Verdict: verify.Verdict{Outcome: verify.Intact}, RTO: RTO{Complete: true, Total: time.Minute}}
	if reason := passed.Past().Reason; reason != "" {
		t.Errorf("a run that passed has the reason %q", reason)
	}
	rto := time.Second
	rejected := passed
	rejected.OwnCheck = &OwnCheck{Failure: "check.sh failed", Output: []string{"secret"}}
	for want, r := range map[string]Report{
		targetLabel(TargetRTO): passed.Hold(Goals{RTO: &rto}),
		"check.sh failed":      rejected,
		"no etcd":              {Failure: "no etcd"},
	} {
		if got := r.Past().Details(); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("got %q, want %q without the script's output", got, want)
		}
	}
}
