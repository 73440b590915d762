package hunt

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestOnlyABugOfEtcdExcusesAFileThatEndsEarly(t *testing.T) {
	for name, leave := range map[string]func(*report.Report){
		"a step": func(r *report.Report) { r.Scenario = &report.Scenario{NotRun: []string{"expect: quorum"}} },
		"a target": func(r *report.Report) {
			r.Targets = []report.Target{{Name: report.TargetMaxLost, Unmeasured: "it ended"}}
		},
	} {
		for from, want := range map[string]Class{"": Fresh, "3.7.0": Known} {
			r := failed(t, "--members 1", verdict.Finding{Kind: verdict.Rewound})
			r.IsFromFile = true
			leave(&r.Report)
			h := New([]Entry{{Kind: verdict.Rewound, Flags: map[string]string{"members": "1"}, From: from}})
			if got := add(t, h, r); got != want {
				t.Errorf("%s is left, from %q: got class %d, want %d", name, from, got, want)
			}
		}
	}
}

func TestAFindingThatTheVerdictAcceptsCountsAsAMatch(t *testing.T) {
	r := failed(t, "")
	r.Report.Verdict = verdict.Verdict{Outcome: verdict.Intact, Known: []verdict.AcceptedFinding{{Entry: 2}}}
	h := New([]Entry{{Kind: verdict.StaleID}, {Kind: verdict.Rewound}})
	if class, got := add(t, h, r), h.Result(); class != Known || !slices.Equal(got.Known[1].Rehearsals, []int{1}) {
		t.Errorf("got class %d and %+v, want a match of the second entry", class, got)
	}
}
