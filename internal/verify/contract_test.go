package verify

import "testing"

func TestARefusalCountsOnlyIfTheIntactSnapshotIsAccepted(t *testing.T) {
	accepted := RestoreAttempt{Accepted: true}
	refused := RestoreAttempt{Refusal: "exited with code 1"}
	for name, c := range map[string]struct {
		check *HashCheck
		want  Outcome
	}{
		"correct":            {&HashCheck{Intact: accepted, Changed: refused, Missing: refused}, Intact},
		"never compares":     {&HashCheck{Intact: accepted, Changed: accepted, Missing: refused}, Damaged},
		"needs no hash":      {&HashCheck{Intact: accepted, Changed: refused, Missing: accepted}, Damaged},
		"refuses everything": {&HashCheck{Intact: refused, Changed: refused, Missing: refused}, Inconclusive},
		"incomplete":         {&HashCheck{Intact: accepted, Changed: refused}, Inconclusive},
		"not run":            {nil, Inconclusive},
		"on Kubernetes":      {&HashCheck{Unavailable: "no tools"}, Intact},
	} {
		w := byApplication()
		w.ev.Required = w.ev.Required.With(CheckHashCheck)
		w.ev.HashCheck = c.check
		if v := judged(t, w); v.Outcome != c.want {
			t.Errorf("%s: got %s with the findings %+v, want %s", name, v.Outcome, v.Findings, c.want)
		}
	}
}

func TestABrokenPromiseFailsUnlessTheReleaseIsKnownToBreakIt(t *testing.T) {
	history := judged(t, byApplication())
	for name, c := range map[string]struct {
		trial    Trial
		want     Outcome
		warnings int
	}{
		"kept":        {trial: Trial{Version: "3.7.5", Kept: true}, want: Intact},
		"broken":      {trial: Trial{Version: "3.5.0", Problem: "failed"}, want: Damaged},
		"known":       {trial: Trial{Version: "3.4.23", Problem: "failed"}, want: Intact, warnings: 1},
		"unavailable": {trial: Trial{Unavailable: "no tools"}, want: Intact},
		"not run":     {want: Inconclusive},
	} {
		c.trial.Name = TrialEmptyDirectory
		v := CombineHistories(Evidence{
			Required: Required{}.With(CheckContract).For([]string{TrialEmptyDirectory}, CheckContract),
			Scenario: &Scenario{LastSteps: []string{"the last step"}, Finished: true, Trials: []Trial{c.trial}},
		}, []Verdict{history})
		if v.Outcome != c.want || len(v.Hazards)-len(history.Hazards) != c.warnings {
			t.Errorf("%s: got %s with %+v and %+v, want %s with %d warnings", name, v.Outcome, v.Findings, v.Hazards, c.want, c.warnings)
		}
	}
}

func TestKnownBugsOfEtcdctl34(t *testing.T) {
	for name, fails := range map[string]map[string]bool{
		TrialBumpFlags: {"3.4.26": true, "3.4.27": false, "3.4.45": false, "3.5.27": true, "": true},
		TrialNoHash:    {"3.4.0": false, "3.4.7": false, "3.4.8": true, "3.5.0": true, "": true},
	} {
		for version, want := range fails {
			if got := (Trial{Name: name, Version: version, Problem: "reported success"}).Fails(); got != want {
				t.Errorf("%s in etcd %q: got Fails() = %t, want %t", name, version, got, want)
			}
		}
	}
}
