package verify

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// Trial is the test of one promise of a build's backup tools. docs/developers/backup-tools.md lists the promises.
type Trial struct {
	Name string `json:"name"`
	// Promise is a sentence about what the tool must do.
	Promise string `json:"promise"`
	Version string `json:"version"` // that of the build
	Kept    bool   `json:"kept,omitempty"`
	// Problem describes what the tool did instead, and completes a sentence that starts with "it".
	Problem string `json:"problem,omitempty"`
	// Unavailable is the reason why the runtime or the build cannot run the trial, or empty.
	Unavailable string `json:"unavailable,omitempty"`
}

// The trials that unmodified releases fail.
const (
	TrialEmptyDirectory = "restore-empty-directory"
	TrialKeyOrder       = "status-key-order"
	TrialBumpFlags      = "restore-bump-flags"
	TrialNoHash         = "save-no-hash"
)

// isKnownBug reports whether the releases of the trial's version break its promise.
func (t Trial) isKnownBug() bool {
	switch t.Name {
	case TrialEmptyDirectory:
		return etcdversion.RefusesEmptyDataDir(t.Version)
	case TrialKeyOrder:
		return etcdversion.IgnoresKeyOrder(t.Version)
	case TrialBumpFlags:
		return etcdversion.IgnoresLoneBumpFlag(t.Version)
	case TrialNoHash:
		return etcdversion.SavesWithoutChecksum(t.Version)
	}
	return false
}

// Fails reports whether the trial fails its run.
func (t Trial) Fails() bool { return t.Problem != "" && !t.isKnownBug() }

// withContract adds the results of a scenario's trials, if a step has asked for them.
func (v Verdict) withContract(ev Evidence) Verdict {
	i := slices.IndexFunc(ev.Required, func(q Requirement) bool { return q.Check == CheckContract })
	if i < 0 {
		return v
	}
	seen := map[string]observation{}
	var broken []Finding
	var kept int
	for _, trial := range ev.Scenario.Trials {
		text := fmt.Sprintf("%s, but in etcd %s it %s", trial.Promise, trial.Version, trial.Problem)
		result := seen[trial.Name]
		switch {
		case trial.Problem != "" && trial.isKnownBug():
			result.waiver = KnownBug
			v.Hazards = append(v.Hazards, Finding{Kind: Hazard, Outcome: Intact, Text: text + ". This is a known bug of that release"})
		case trial.Fails():
			result.failed = true
			broken = append(broken, Finding{Kind: BadTool, Outcome: Damaged, Text: text})
		case trial.Unavailable != "":
			result.waiver = NoTrial
		case trial.Kept:
			result.count++
			kept++
		}
		seen[trial.Name] = result
	}
	claim := Claim{Name: string(CheckContract), State: Proved, Text: fmt.Sprintf("%d of %d trials passed", kept, len(ev.Scenario.Trials))}
	if len(broken) > 0 {
		claim.State = Disproved
	} else if kept == 0 {
		claim = skippedClaim(CheckContract, "no trial could run")
	}
	v = v.prepend(broken...)
	v.Claims = append(v.Claims, claim)
	return v.withResults(ev.Required[i].results(func(name string) observation { return seen[name] }))
}
