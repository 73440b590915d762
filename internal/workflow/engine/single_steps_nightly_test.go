//go:build integration && nightly

package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/engine"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestScenarioSuspendsItsComparisons(t *testing.T) {
	t.Parallel()
	cluster := startSteps(t, runtest.ScenarioSpec(3, ""))
	for _, c := range []struct {
		step     string
		compares bool
	}{
		{"writes: pause", false}, {"restart: m1", true}, {"compare: later", false}, {"restart: m1", false}, {"request: key-put", false},
		{"writes: 1", false}, {"compare", true}, {"writes: pause", false}, {"restart: m2", true},
	} {
		if compared := runtest.Must(cluster.Compares(t.Context(), c.step))(t); compared != c.compares {
			t.Errorf("%s: compared the members: %t, want %t", c.step, compared, c.compares)
		}
	}
}

func TestScenarioChecksTheMemberListsAfterAChange(t *testing.T) {
	t.Parallel()
	steps := startSteps(t, runtest.ScenarioSpec(3, ""))
	m1 := steps.Cluster().Members()[0]
	client := runtest.Must(m1.Dial(t.Context(), harness.Patient))(t)
	defer client.Close() //nolint:errcheck // the request has completed
	runtest.Must(client.MemberUpdate(t.Context(), uint64(m1.ID()), []string{m1.Seat().PeerURL, "http://127.0.0.1:1"}))(t)

	_, err := steps.RunUnchecked(t.Context(), "remove: m3")
	if err == nil || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Errorf("got %v, want the unexpected peer URL", err)
	}
}

func TestModelOfAlarmsMatchesEtcd(t *testing.T) {
	t.Parallel()
	steps := []string{"compact", "defragment: all", "restart: m1"}
	for _, request := range scenario.Requests() {
		// The responses to invalid requests are judged later. The other exceptions are slow, need authentication, or change the alarms.
		isException := request == scenario.RequestInvalid || request == scenario.RequestFillLog
		if !isException && !slices.Contains([]string{"alarm", "auth", "learner"}, scenario.SubjectOf(request)) {
			steps = append(steps, "request: "+request)
		}
	}
	for _, alarm := range []string{scenario.RequestAlarmNoSpace, scenario.RequestAlarmCorrupt} {
		t.Run(alarm, func(t *testing.T) {
			t.Parallel()
			cluster := startSteps(t, runtest.ScenarioSpec(1, ""))
			runtest.Must(cluster.Compares(t.Context(), "request: "+alarm))(t)
			for _, step := range steps {
				if modelErr, etcdErr := cluster.RunUnchecked(t.Context(), step); (modelErr == nil) != (etcdErr == nil) {
					t.Errorf("%s: the model says %v, but etcd says %v", step, modelErr, etcdErr)
				}
			}
		})
	}
}

// startSteps starts a cluster with a workload, and removes it when the test ends.
func startSteps(t *testing.T, s spec.Spec) engine.Steps {
	t.Helper()
	s.Route = recovery.RouteRestart // the default needs a survivor
	d := runtest.Must(phase.Open(t.Context(), s, runtest.ScenarioOptions(t)))(t)
	cluster := runtest.Must(engine.StartSteps(t.Context(), d))(t)
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	return cluster
}
