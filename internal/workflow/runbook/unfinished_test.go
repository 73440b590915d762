package runbook

import (
	"errors"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
)

func TestUnfinishedRunbookFailsOnlyIfAnOldPeerCouldJoin(t *testing.T) {
	for name, c := range map[string]struct {
		old   []identity.MemberID
		fails bool
	}{
		"a new ID":                   {old: []identity.MemberID{2, 3}},
		"the ID of one of several":   {old: []identity.MemberID{1, 2}, fails: true},
		"the ID of a cluster of one": {old: []identity.MemberID{1}},
	} {
		state := phase.State{Drill: openTestDrill(t, spec.DefaultSpec())}
		runErr := &unfinishedError{error: userscript.ErrUnfinished, first: readiness.FirstWrite{Member: 1}}
		err := CheckUnfinished(&state, runErr, evidence.Identity{OldMembers: c.old}.WithRestored(nil, len(c.old)), nil)
		failed := slices.ContainsFunc(state.Verdict.Findings, func(f verdict.Finding) bool { return f.Kind == verdict.StaleID })
		if failed != c.fails || !errors.Is(err, runErr) {
			t.Errorf("%s: got %+v and %v; want a stale ID: %t", name, state.Verdict.Findings, err, c.fails)
		}
	}
}
