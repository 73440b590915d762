//go:build integration && nightly

package engine_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestScenarioReplayMayLackALeaseThatExpiredLongAfterTheBackup(t *testing.T) {
	t.Parallel()
	const steps = "backup: a; wait: 61s; request: lease-expire; writes: 20; stop: all; recover: replay"
	runtest.MustPass(t, runtest.ScenarioSpec(1, steps), runtest.ScenarioOptions(t))
}

func TestScenarioRecoversWhenAnAlarmIsDisarmed(t *testing.T) {
	t.Parallel()
	const steps = "request: alarm-nospace; kill: all; heal: all; kill: all; heal: all; request: alarm-disarm"
	result := runtest.MustPass(t, runtest.ScenarioSpec(1, steps), runtest.ScenarioOptions(t))
	ran := result.Scenario.Steps
	if first := slices.IndexFunc(ran, func(step report.ScenarioStep) bool { return step.Recovery != nil }); first != 5 {
		t.Fatalf("step %d recovered the cluster; want step 6", first+1)
	}
	if rejected := ran[5].StartedAt.Sub(ran[2].StartedAt); result.RTO.Total < rejected {
		t.Errorf("got a recovery time of %s, but writes were rejected for %s", result.RTO.Total, rejected)
	}
}

func TestScenarioDoesNotProlongAShortOutage(t *testing.T) {
	t.Parallel()
	opts := runtest.ScenarioOptions(t)
	runtest.MustPass(t, runtest.ScenarioSpec(2, "kill: m1; wait: 100ms; heal: all"), opts)
	if outage := runtest.ReadEvidence(t, artifacts.Folder(opts.Folder).ScenarioHistory(1)).Outage; outage.Observed > 0 {
		t.Errorf("an outage of 100ms was observed for %s", outage.Observed)
	}
}

func TestScenarioRecordsItsMembersAndTheStepsThatDidNotRun(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	opts := runtest.ScenarioOptions(t)
	opts.Notify = func(event artifacts.Event) {
		if strings.HasPrefix(event.Text, "step 4,") {
			cancel()
		}
	}
	result, _ := workflow.Rehearse(ctx, runtest.ScenarioSpec(1, "backup: a; wipe: m1; restore: a; wait: 1m; kill: m1"), opts)
	var got []string
	for _, change := range result.Scenario.MemberChanges {
		got = append(got, strings.Join(append([]string{change.Member, string(change.State)}, change.Faults...), " "))
	}
	if want := []string{"m1 running", "m1 faulty wipe", "m1 recovering", "m1 running"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := result.Scenario.NotRun; !slices.Equal(got, []string{"kill: m1"}) {
		t.Errorf("got %q, want only the last step not to have run", got)
	}
}

func TestScenarioDeletesVerifiedData(t *testing.T) {
	t.Parallel()
	opts := runtest.ScenarioOptions(t)
	most := 0
	opts.Notify = func(event artifacts.Event) {
		if event.Name == artifacts.EventRestored {
			most = max(most, len(runtest.Must(filepath.Glob(filepath.Join(opts.Folder, "work", "*", "*", "data", "member")))(t)))
		}
	}
	runtest.MustPass(t, runtest.ScenarioSpec(1, "backup: a; wipe: all; restore: a; restore: a"), opts)
	if most != 2 {
		t.Errorf("up to %d data directories existed after a restore; want those of the old and the new member", most)
	}
}

func TestDiskHangsWhileTheApplicationIsIdle(t *testing.T) {
	t.Parallel()
	flags := runtest.ScenarioSpec(1, "")
	flags.Fault = "hang-disk"
	flags.Lose = faults.All
	flags.Quiet = time.Second // etcd has then committed the application's write to its database
	flags.Route = recovery.RouteRestart
	for name, s := range map[string]spec.Spec{"flags": flags, "steps": runtest.ScenarioSpec(3, "app: change; wait: 1s; hang-disk: m2")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opts := runtest.ScenarioOptions(t)
			runtest.RequireFaultyDisks(t.Context(), t, opts)
			s.App = &spec.App{Name: "test", Timeout: time.Minute}
			opts.App = func(ctx context.Context, step string, cluster phase.Recovered) error {
				if step != "change" {
					return nil
				}
				client := runtest.Must(harness.Dial(cluster.Endpoints[0], harness.Access{Direct: true}))(t)
				defer client.Close() //nolint:errcheck // the request has completed
				_, err := client.Put(ctx, "key", "value")
				return err
			}
			runtest.MustPass(t, s, opts)
		})
	}
}
