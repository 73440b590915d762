package drill

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckVersionsRejectsIncompatibleRestore(t *testing.T) {
	for _, c := range []struct {
		old, restoring string
		route          recovery.Route
		refused        bool
	}{
		{"3.7.3", "3.6.16", "", true},
		{"3.7.3", "3.6.16", recovery.RouteSeed, true},
		{"3.7.3", "3.7.3", "", false},
		{"3.7.3", "3.5.35", "", false},
		{"3.6.16", "3.7.3", "", false},
		{"3.5.35", "3.6.16", "", false},
		{"3.7.3", "3.6.16", recovery.RouteRestart, false},
	} {
		spec := DefaultSpec()
		spec.Route = c.route
		d := &Drill{spec: spec, originalEtcd: harness.Prepared{Version: c.old}}
		d.restoreEtcd.Version = c.restoring
		err := d.checkVersions()
		if refused := errors.Is(err, recovery.ErrVersionRefused) && errors.Is(err, ErrUsage); refused != c.refused || (err != nil) != c.refused {
			t.Errorf("%s restored on %s by %q: got %v", c.old, c.restoring, c.route, err)
		}
	}
}

func TestBumpIsRejectedIfEtcdCannotApplyIt(t *testing.T) {
	steps := []scenario.Step{{Verb: scenario.Backup, Backup: "b"}, {Verb: scenario.Restore, Backup: "b", Bump: 1000}}
	for version, rejected := range map[string]bool{"3.4.23": true, "3.5.9": true, "3.5.10": false, "3.7.5": false} {
		d := &Drill{spec: Spec{BumpRevision: 1000}, restoreEtcd: harness.Prepared{Version: version}}
		for what, err := range map[string]error{"flag": d.checkSpecBump(), "file": d.checkStepBumps(steps)} {
			if errors.Is(err, ErrUsage) != rejected || (err != nil) != rejected {
				t.Errorf("a bump in a %s on etcd %s: got %v", what, version, err)
			}
		}
		if !rejected {
			continue
		}
		// This engine has no cluster, so the step must be rejected before it is used.
		if _, err := (&engine{drill: d}).expand(t.Context(), steps[1]); !errors.As(err, new(impossibleError)) {
			t.Errorf("a test's step on etcd %s: got %v, want an error after which the test can continue", version, err)
		}
	}
}
