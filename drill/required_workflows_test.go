package drill_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	_ "github.com/etcd-drill/etcd-drill/drill/drilltest" // lets the test binary run as etcd and as the worker
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// runFunc runs a workflow on real etcd, and writes its evidence to opts.Folder. A healthy run returns a report that passes.
type runFunc func(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error)

// workflows returns the smallest run of each workflow.
func workflows() map[string]runFunc {
	return map[string]runFunc{
		"rehearsal":            rehearse(""),
		"runbook test":         rehearse("../docs/examples/runbooks/restore.sh"),
		"interruption":         interrupt,
		"crash point":          crashAtPoint,
		"Kubernetes rehearsal": rehearseKubernetes,
		"backup check of a URL": checkBackup(func(cluster *fetch.Living, _ string) drill.UserBackup {
			return drill.UserBackup{Living: cluster}
		}),
		"backup check --against": checkBackup(func(cluster *fetch.Living, file string) drill.UserBackup {
			return drill.UserBackup{File: file, Against: cluster}
		}),
		"backup check --restored": checkBackup(func(cluster *fetch.Living, file string) drill.UserBackup {
			return drill.UserBackup{File: file, Restored: cluster}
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

func smallSpec() drill.Spec {
	s := drill.DefaultSpec()
	s.Members = 1
	s.Lose = faults.All
	s.Backup = drill.Before
	s.Keys = 20
	s.Workers = 16 // on a busy machine, a few workers can all be between two writes when the only member is killed
	return s
}

// testOptions returns the options for a run with local processes and a user's check that passes.
func testOptions(t *testing.T) drill.Options {
	t.Helper()
	config := host.Config{Choice: host.Process, Linked: linked.Etcd(), Program: linked.Etcd().Program, CacheDir: t.TempDir()}
	runtime, err := host.Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = runtime.Close() })
	return drill.Options{
		Runtime:  runtime,
		Folder:   filepath.Join(t.TempDir(), "run"),
		StateDir: t.TempDir(),
		Worker:   offline.Worker{Path: linked.Etcd().Program, Env: []string{"ETCD_DRILL_TEST_WORKER=1"}},
		Keep:     drill.KeepNone,
		Verify:   func(ctx context.Context, _ drill.Recovered) error { return ctx.Err() },
	}
}

func rehearse(runbook string) runFunc {
	return func(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
		s := smallSpec()
		s.Runbook = runbook
		return drill.Rehearse(ctx, s, opts)
	}
}

func requireFaultyDisks(ctx context.Context, t *testing.T, opts drill.Options) {
	abilities, err := opts.Runtime.Abilities(ctx)
	if err := errors.Join(err, abilities.FaultyDisks); err != nil {
		t.Skip(err)
	}
}

func crashAtPoint(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
	requireFaultyDisks(ctx, t, opts)
	s := smallSpec()
	s.Interrupt = spec.InterruptDefragmentation
	s.InterruptAt = "rename:member/snap/db.tmp*"
	s.Route = recovery.RouteRestart
	return drill.Rehearse(ctx, s, opts)
}

func interrupt(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
	requireFaultyDisks(ctx, t, opts)
	s := smallSpec()
	s.Interrupt = spec.InterruptRunbook
	return drill.Rehearse(ctx, s, opts)
}

func rehearseKubernetes(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
	s := smallSpec()
	s.Kubernetes = &drill.Kubernetes{}
	s.BumpRevision = 1000
	return drill.RehearseWithoutAPIServer(ctx, s, opts)
}

func rehearseApplication(route recovery.Route) runFunc {
	s := smallSpec()
	s.Route = route
	return withApplication(s)
}

// fastElections shortens every start of a cluster.
const fastElections = "heartbeat-interval=20 election-timeout=200"

// runScenario has two histories. The second restores the first one's backup, so its evidence includes that history's ledger.
func runScenario(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
	opts.Verify = nil
	opts.Goals = drill.Goals{RTO: new(time.Hour), MaxLost: new(int64(1e9))}
	s := scenarioSpec(1, "backup: a; kill: all; restore: a; restore: a")
	s.EtcdFlags = fastElections
	return drill.Rehearse(ctx, s, opts)
}

func runApplicationScenario(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
	opts.Goals = drill.Goals{RTO: new(time.Hour)}
	s := scenarioSpec(1, "app: change; backup: a; kill: all; restore: a; app: change; backup: b; restore: b")
	return withApplication(s)(ctx, t, opts)
}

// withApplication returns a run of the spec with an application that writes two keys.
func withApplication(s drill.Spec) runFunc {
	return func(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
		s.EtcdFlags = fastElections
		s.App = &drill.App{Name: "test", Timeout: time.Minute}
		opts.Verify = nil // the other workflows cover it
		opts.App = func(ctx context.Context, step string, cluster drill.Recovered) error {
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
		return drill.Rehearse(ctx, s, opts)
	}
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// callPhases restores and verifies a cluster with the public phases.
func callPhases(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
	d, err := drill.Open(ctx, smallSpec(), opts)
	t.Cleanup(func() { _ = d.Close(ctx) })
	if err != nil {
		t.Fatal(err)
	}
	cluster := must(d.Start(ctx))(t)
	workload := must(d.StartLoad(ctx, cluster, drill.Mixed))(t)
	if err := workload.AwaitFilled(ctx); err != nil {
		t.Fatal(err)
	}
	r := drill.Recovery{Source: must(d.Backup(ctx, cluster))(t)}
	if err := workload.AwaitMore(ctx, 10); err != nil {
		t.Fatal(err)
	}
	r.Outage = must(d.Inject(ctx, cluster, faults.Kill(faults.All)))(t)
	r.Ledger = must(workload.Stop(ctx))(t)
	r.Down = must(d.StopAll(ctx, r.Outage))(t)
	r.Plan = must(d.Plan(r.Source, r.Down, identity.FreshToken()))(t)
	r.Restored = must(d.Restore(ctx, r.Plan))(t)
	verdict, err := d.Verify(ctx, r)
	return drill.Report{Verdict: verdict}, err
}

// usersCluster returns a running cluster and the drill that started it.
func usersCluster(t *testing.T) (*drill.Drill, *harness.Cluster) {
	d, err := drill.Open(t.Context(), smallSpec(), testOptions(t))
	t.Cleanup(func() { _ = d.Close(t.Context()) })
	if err != nil {
		t.Fatal(err)
	}
	return d, must(d.Start(t.Context()))(t)
}

func endpointsOf(t *testing.T, cluster *harness.Cluster) []string {
	return []string{must(cluster.Members()[0].Endpoint(t.Context()))(t).Client}
}

// checkBackup returns a check of the backup that choose describes, given a running cluster and a snapshot of it.
func checkBackup(choose func(cluster *fetch.Living, file string) drill.UserBackup) runFunc {
	return func(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
		d, cluster := usersCluster(t)
		client := must(cluster.Members()[0].Dial(t.Context(), harness.Patient))(t)
		must(client.Put(t.Context(), "key", "value"))(t)
		_ = client.Close()
		source := must(d.Backup(t.Context(), cluster))(t)
		living := &fetch.Living{Endpoints: endpointsOf(t, cluster)}
		backup := choose(living, source.Path)
		if backup.Restored != nil {
			outage := must(d.Inject(t.Context(), cluster, faults.Kill(faults.All)))(t)
			plan := must(d.Plan(source, must(d.StopAll(t.Context(), outage))(t), identity.FreshToken()))(t)
			living.Endpoints = endpointsOf(t, must(d.Restore(t.Context(), plan))(t).Cluster)
		}
		s := drill.Spec{Members: 1, UserBackup: &backup}
		if backup.Against != nil {
			s.BumpRevision = 1000 // adds the check of the watches
		}
		return drill.Rehearse(ctx, s, opts)
	}
}

func observeRestart(ctx context.Context, t *testing.T, opts drill.Options) (drill.Report, error) {
	_, cluster := usersCluster(t)
	member := cluster.Members()[0]
	config := drill.Observed{Endpoints: endpointsOf(t, cluster), Folder: opts.Folder, CompleteWithin: opts.ReadyWithin}
	observation := must(drill.Observe(t.Context(), config))(t)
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

// copyRun returns a copy of a run directory without its data directories.
func copyRun(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	for _, entry := range must(os.ReadDir(dir))(t) {
		from := filepath.Join(dir, entry.Name())
		var err error
		switch {
		case !entry.IsDir():
			err = os.WriteFile(filepath.Join(to, entry.Name()), must(os.ReadFile(from))(t), 0o600)
		case entry.Name() != "work":
			err = os.CopyFS(filepath.Join(to, entry.Name()), os.DirFS(from))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return to
}

func runOwnScenario(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
	opts.Verify = nil
	opts.Embedded = linked.Etcd().Program
	s := scenarioSpec(1, "backup: a; kill: all; restore: a; restore: a")
	s.EtcdFlags = fastElections
	s.BackupCommand = "../docs/examples/recovery/save.sh"
	s.RestoreCommand = "../docs/examples/recovery/restore-member.sh"
	return drill.Rehearse(ctx, s, opts)
}
