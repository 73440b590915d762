//go:build integration

package workflow_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/observation"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// TestPassedRequiresEvidence covers every workflow but the Kubernetes rehearsal, whose own package replaces its kube-apiserver.
func TestPassedRequiresEvidence(t *testing.T) {
	t.Run("benchmark", testBenchmarkRequiresEvidence)
	for name, run := range workflows() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runtest.RequireEvidence(t, name, run)
		})
	}
}

func TestPassedRequiresTheMembersData(t *testing.T) {
	t.Parallel()
	runtest.RequireCollector(t, rehearse(""), "members")
}

// workflows returns the smallest run of each workflow.
func workflows() map[string]runtest.Run {
	return map[string]runtest.Run{
		"rehearsal":    rehearse(""),
		"runbook test": rehearse("../../docs/examples/runbooks/restore.sh"),
		"interruption": interrupt,
		"crash point":  crashAtPoint,
		"backup check of a URL": checkBackup(func(cluster *fetch.Living, _ string) spec.UserBackup {
			return spec.UserBackup{Living: cluster}
		}),
		"backup check --against": checkBackup(func(cluster *fetch.Living, file string) spec.UserBackup {
			return spec.UserBackup{File: file, Against: cluster}
		}),
		"backup check --restored": checkBackup(func(cluster *fetch.Living, file string) spec.UserBackup {
			return spec.UserBackup{File: file, Restored: cluster}
		}),
		"application restore":  rehearseApplication(recovery.RouteRestore),
		"application restart":  rehearseApplication(recovery.RouteRestart),
		"observation":          observeRestart,
		"scenario":             runScenario,
		"application scenario": runApplicationScenario,
		"own scenario":         runOwnScenario,
		"phases":               callPhases,
	}
}

func rehearse(runbook string) runtest.Run {
	return func(ctx context.Context, _ *testing.T, opts phase.Options) (report.Report, error) {
		s := runtest.SmallSpec()
		s.Runbook = runbook
		return workflow.Rehearse(ctx, s, opts)
	}
}

func crashAtPoint(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
	runtest.RequireFaultyDisks(ctx, t, opts)
	s := runtest.SmallSpec()
	s.Lose = faults.Quorum // the default
	s.Interrupt = spec.InterruptDefragmentation
	s.InterruptAt = "rename:member/snap/db.tmp*"
	s.Route = recovery.RouteRestart
	return workflow.Rehearse(ctx, s, opts)
}

func interrupt(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
	runtest.RequireFaultyDisks(ctx, t, opts)
	s := runtest.SmallSpec()
	s.Lose = faults.Quorum // the default
	s.Interrupt = spec.InterruptRunbook
	return workflow.Rehearse(ctx, s, opts)
}

func rehearseApplication(route recovery.Route) runtest.Run {
	s := runtest.SmallSpec()
	s.Route = route
	return withApplication(s)
}

// fastElections shortens every start of a cluster.
const fastElections = "heartbeat-interval=20 election-timeout=200"

// runScenario has two histories. The second restores the first one's backup, so its evidence includes that history's ledger.
func runScenario(ctx context.Context, _ *testing.T, opts phase.Options) (report.Report, error) {
	opts.Verify = nil
	opts.Goals = report.Goals{RTO: new(time.Hour), MaxLost: new(int64(1e9))}
	s := runtest.ScenarioSpec(1, "backup: a; kill: all; restore: a; restore: a")
	s.EtcdFlags = fastElections
	return workflow.Rehearse(ctx, s, opts)
}

func runApplicationScenario(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
	opts.Goals = report.Goals{RTO: new(time.Hour)}
	s := runtest.ScenarioSpec(1, "app: change; backup: a; kill: all; restore: a; app: change; backup: b; restore: b")
	return withApplication(s)(ctx, t, opts)
}

// withApplication returns a run of the spec with an application that writes two keys.
func withApplication(s spec.Spec) runtest.Run {
	return func(ctx context.Context, _ *testing.T, opts phase.Options) (report.Report, error) {
		s.EtcdFlags = fastElections
		s.App = &spec.App{Name: "test", Timeout: time.Minute}
		opts.Verify = nil // the other workflows cover it
		opts.App = func(ctx context.Context, step string, cluster phase.Recovered) error {
			if step != "start" && step != "change" {
				return ctx.Err()
			}
			client, err := harness.Dial(cluster.Endpoints[0], harness.Access{Direct: true})
			if err != nil {
				return err
			}
			_, err = client.Put(ctx, step, "value")
			return errors.Join(err, client.Close())
		}
		return workflow.Rehearse(ctx, s, opts)
	}
}

// callPhases restores and verifies a cluster with the public phases.
func callPhases(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
	opts.Goals = report.Goals{}
	opts.Verify = nil
	d, err := phase.Open(ctx, runtest.SmallSpec(), opts)
	t.Cleanup(func() { _ = d.Close(ctx) })
	if err != nil {
		t.Fatal(err)
	}
	cluster := runtest.Must(d.Start(ctx))(t)
	workload := runtest.Must(d.StartLoad(ctx, cluster, load.Mixed))(t)
	if err := workload.AwaitFilled(ctx); err != nil {
		t.Fatal(err)
	}
	r := phase.Recovery{Source: runtest.Must(d.Backup(ctx, cluster))(t)}
	if err := workload.AwaitMore(ctx, 10); err != nil {
		t.Fatal(err)
	}
	r.Outage = runtest.Must(d.Inject(ctx, cluster, faults.Kill(faults.All)))(t)
	r.Ledger = runtest.Must(workload.Stop(ctx))(t)
	r.Down = runtest.Must(d.StopAll(ctx, r.Outage))(t)
	r.Plan = runtest.Must(d.Plan(r.Source, r.Down, identity.FreshToken()))(t)
	r.Restored = runtest.Must(d.Restore(ctx, r.Plan))(t)
	verdict, err := d.Verify(ctx, r)
	return report.Report{Verdict: verdict}, err
}

// usersCluster returns a running cluster and the drill that started it.
func usersCluster(t *testing.T) (*phase.Drill, *harness.Cluster) {
	opts := runtest.Options(t)
	opts.Goals = report.Goals{}
	opts.Verify = nil
	d, err := phase.Open(t.Context(), runtest.SmallSpec(), opts)
	t.Cleanup(func() { _ = d.Close(t.Context()) })
	if err != nil {
		t.Fatal(err)
	}
	return d, runtest.Must(d.Start(t.Context()))(t)
}

func endpointsOf(t *testing.T, cluster *harness.Cluster) []string {
	return []string{runtest.Must(cluster.Members()[0].Endpoint(t.Context()))(t).Client}
}

// checkBackup returns a check of the backup that choose describes, given a running cluster and a snapshot of it.
func checkBackup(choose func(cluster *fetch.Living, file string) spec.UserBackup) runtest.Run {
	return func(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
		d, cluster := usersCluster(t)
		client := runtest.Must(cluster.Members()[0].Dial(t.Context(), harness.Patient))(t)
		runtest.Must(client.Put(t.Context(), "key", "value"))(t)
		_ = client.Close()
		source := runtest.Must(d.Backup(t.Context(), cluster))(t)
		living := &fetch.Living{Endpoints: endpointsOf(t, cluster)}
		backup := choose(living, source.Path)
		if backup.Restored != nil {
			outage := runtest.Must(d.Inject(t.Context(), cluster, faults.Kill(faults.All)))(t)
			plan := runtest.Must(d.Plan(source, runtest.Must(d.StopAll(t.Context(), outage))(t), identity.FreshToken()))(t)
			living.Endpoints = endpointsOf(t, runtest.Must(d.Restore(t.Context(), plan))(t).Cluster)
		}
		s := spec.Spec{Members: 1, UserBackup: &backup}
		if backup.Against != nil {
			s.BumpRevision = 1000 // adds the check of the watches
		}
		return workflow.Rehearse(ctx, s, opts)
	}
}

func observeRestart(ctx context.Context, t *testing.T, opts phase.Options) (report.Report, error) {
	_, cluster := usersCluster(t)
	member := cluster.Members()[0]
	config := observation.Observed{Endpoints: endpointsOf(t, cluster), Folder: opts.Folder, CompleteWithin: opts.ReadyWithin}
	observation := runtest.Must(observation.Observe(t.Context(), config))(t)
	defer observation.Close(t.Context()) //nolint:errcheck // the cluster is removed anyway
	_, _ = observation.During(ctx, func(ctx context.Context) error {
		_, err := member.Stop(ctx, time.Minute)
		if err := errors.Join(err, member.Start(ctx)); err != nil {
			return err
		}
		return member.AwaitReady(ctx, cluster.ID(), time.Minute)
	})
	return observation.Report(ctx)
}

func runOwnScenario(ctx context.Context, _ *testing.T, opts phase.Options) (report.Report, error) {
	opts.Verify = nil
	opts.Embedded = linked.Etcd().Program
	s := runtest.ScenarioSpec(1, "backup: a; kill: all; restore: a; restore: a")
	s.EtcdFlags = fastElections
	s.BackupCommand = "../../docs/examples/recovery/save.sh"
	s.RestoreCommand = "../../docs/examples/recovery/restore-member.sh"
	return workflow.Rehearse(ctx, s, opts)
}
