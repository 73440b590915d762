package report

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

func TestSmallBumpIsNotCorruption(t *testing.T) {
	r := Report{Spec: Spec{BumpRevision: 100, Members: 3}, Verdict: verify.Verdict{
		Outcome: verify.Damaged, RestorePoint: 5, Compared: verify.Compared{Keys: 9}, FindingCount: 1,
		Findings: []verify.Finding{{Kind: verify.Rewound, Outcome: verify.Damaged, Text: "revisions are given a second time"}},
	}}
	if a := r.recoveryAnswer(); a.Short != "PARTLY" || !strings.Contains(a.Text, "a second time") {
		t.Errorf("got %+v, want PARTLY and %q", a, "a second time")
	}
	r.Verdict.Findings = append(r.Verdict.Findings, verify.Finding{Kind: verify.Missing, Outcome: verify.Damaged})
	if a := r.recoveryAnswer(); a.Short != "CORRUPT" {
		t.Errorf("with a missing key: got %+v, want CORRUPT", a)
	}
}
