package report

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestInterruptionAnswerIsUnknownIfAMemberCrashedBeforeTheTest(t *testing.T) {
	crash := verify.Finding{Outcome: verify.Damaged, Text: "m1 exited unexpectedly with code 2"}
	r := Report{Interrupted: &Interrupted{}, Verdict: verify.Verdict{Outcome: verify.Damaged, Findings: []verify.Finding{crash}}}
	if got := r.interruptionAnswer(); got.Short != "UNKNOWN" || got.Text != crash.Text {
		t.Errorf("interruptionAnswer() = %+v, want UNKNOWN with the text %q", got, crash.Text)
	}
}
