//go:build integration && nightly

package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioStopsWaitingForWritesAtTheQuota(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(1, "writes: 1000000")
	s.EtcdFlags = "quota-backend-bytes=1000000"
	s.ValueBytes = 4096
	result, err := workflow.Rehearse(t.Context(), s, runtest.ScenarioOptions(t))
	if result.Result() != report.NoVerdict || err == nil || !strings.Contains(err.Error(), "NOSPACE") {
		t.Errorf("got %s and %v; want no verdict, and the name of the alarm", result.Result(), err)
	}
}

func TestScenarioFollowsTheLeaderThroughARollingRestart(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(3, "move-leader: east; expect: {leader: east}; expect: {leader: m3}; restart: m3; expect: same-leader; "+
		"compare: later; restart: all; expect: same-leader; expect: same-leader; compare")
	s.Scenario += "\nzones: {east: [m1, m2]}"
	s.EtcdFlags = "election-timeout=4000" // a busy machine must not cause an election
	var down []string
	most := 0
	for _, change := range mustMiss(t, s, 4, 9).Scenario.MemberChanges {
		if down = slices.DeleteFunc(down, func(name string) bool { return name == change.Member }); change.State != report.MemberRunning {
			down = append(down, change.Member)
		}
		most = max(most, len(down))
	}
	if most != 1 {
		t.Errorf("%d members were restarting at a time; want 1", most)
	}
}
