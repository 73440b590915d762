//go:build integration

package engine_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioChoosesTheNewestOfMembersThatAreDown(t *testing.T) {
	t.Parallel()
	const steps = "stop: m1; writes: 100; wait: 1s; kill: all; copy-db: a; recover: force-new-cluster"
	result := runtest.MustPass(t, runtest.ScenarioSpec(3, steps), runtest.ScenarioOptions(t))
	for _, step := range result.Scenario.Steps[4:6] {
		if len(step.Members) != 1 || step.Members[0] == "m1" {
			t.Errorf("%s chose %v, but m1 lacks 100 writes", step.Text, step.Members)
		}
	}
}

func TestScenarioReplayMustKeepWhatAStoppedMemberHad(t *testing.T) {
	t.Parallel()
	opts := runtest.ScenarioOptions(t)
	result := runtest.MustPass(t, runtest.ScenarioSpec(3, "backup: a; writes: 100; stop: all; wipe: [m1, m2]; recover: replay"), opts)
	demands := runtest.ReadEvidence(t, artifacts.Folder(opts.Folder).ScenarioHistory(1)).Demands
	if replayed := result.Scenario.Recoveries()[0].RestorePoint; !demands.NoLoss && demands.KeptThrough != replayed {
		t.Errorf("got %+v; want the writes up to revision %d to be demanded", demands, replayed)
	}
}
