package engine

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/drill/internal/phase"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestBumpIsRejectedIfEtcdCannotApplyIt(t *testing.T) {
	steps := []scenario.Step{{Verb: scenario.Backup, Backup: "b"}, {Verb: scenario.Restore, Backup: "b", Bump: 1000}}
	for version, rejected := range map[string]bool{"3.4.23": true, "3.5.9": true, "3.5.10": false, "3.7.5": false} {
		d := &phase.Drill{Spec: spec.Spec{BumpRevision: 1000}, RestoreEtcd: harness.Prepared{Version: version}}
		if err := checkStepBumps(d, steps); errors.Is(err, spec.ErrUsage) != rejected || (err != nil) != rejected {
			t.Errorf("a bump in a file on etcd %s: got %v", version, err)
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
