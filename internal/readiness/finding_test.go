package readiness

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestAMemberWithoutLastWordsEndedLikeTheOthers(t *testing.T) {
	full := harness.Ending{Member: "m1", Code: 1, Log: "fatal: no space left on device", Outside: "the disk is full"}
	for log, want := range map[string]verify.Outcome{
		"warn: apply request took too long": verify.Inconclusive, "panic: page 3 already freed": verify.Damaged,
	} {
		endings := []harness.Ending{full, {Member: "m2", Code: 1, Log: log}}
		if got := WithEnded(verify.Verdict{}, endings, nil).Outcome; got != want {
			t.Errorf("%s: %s, want %s", log, got, want)
		}
		if got := WithEnded(verify.Verdict{}, endings[1:], nil).Outcome; got != verify.Damaged {
			t.Errorf("%s, alone: %s", log, got)
		}
	}
}
