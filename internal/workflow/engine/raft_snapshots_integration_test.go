//go:build integration

package engine_test

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// The built-in suite has the scenarios in which members do receive a snapshot.
func TestScenarioNoticesThatNoRaftSnapshotWasSent(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(3, "kill: m3; request: fill-log; heal: all; expect: raft-snapshot")
	s.EtcdFlags = "snapshot-count=100"
	opts := runtest.ScenarioOptions(t)
	opts.EtcdArgs = append(opts.EtcdArgs, "--snapshot-catchup-entries=1000000") // fill-log knows only the spec's flags
	result, err := workflow.Rehearse(t.Context(), s, opts)
	if result.Result() != report.NoVerdict || err == nil || !strings.Contains(err.Error(), "no Raft snapshot was seen on m3") {
		t.Errorf("got %s and %v; want no verdict, and the member", result.Result(), err)
	}
	if !strings.Contains(strings.Join(result.Notes, "\n"), "heal: all): m3 has missed fill-log") {
		t.Errorf("got the notes %q", result.Notes)
	}
}
