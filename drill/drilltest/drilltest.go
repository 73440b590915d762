// Package drilltest runs drills in Go tests.
//
//	func TestRecovery(t *testing.T) { drilltest.Run(t, drill.DefaultSpec()) }
//
// In a Ginkgo spec, pass GinkgoTB() as t. [Run] runs a complete drill. [Start] returns a [Cluster] that you break and recover step by
// step, with your own application or with the workload. [Open] is for running the phases of a drill one by one.
//
// Import it only from tests. It re-executes the test binary to run members, to inject faults and to read backups. Those processes
// run your init functions in the test's directory, but neither the tests nor TestMain.
//
// The API of this package stays compatible in later releases.
package drilltest

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/kube"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/report"
	drillspec "github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/initdir"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Run runs the drill that the spec describes, and fails the test unless the drill passes. With the -artifacts flag, go test keeps the
// report and the evidence.
//
// As for the etcd-drill command, the environment variables ETCD_DRILL_RUNTIME and ETCD_DRILL_ETCD select the runtime and the etcd version.
// By default, the runtime is one that supports Spec.Fault.
func Run(t testing.TB, spec drill.Spec) drill.Report {
	t.Helper()
	spec, opts := setUp(t, spec)
	result, err := drill.Rehearse(t.Context(), spec, opts)
	if result.SchemaVersion == 0 { // the drill did not start
		t.Fatal(err)
	}
	var text strings.Builder
	if err := errors.Join(err, report.WriteText(&text, result, report.Style{})); err != nil {
		t.Error(err)
	}
	if result.Result() != report.Passed {
		t.Error(text.String())
	}
	return result
}

// Open opens a drill whose phases the test runs itself, and closes it when the test ends. It fails the test if the drill cannot be opened
// or cleaned up. The environment variables and the run directory are the same as for Run.
func Open(t testing.TB, spec drill.Spec) *drill.Drill {
	t.Helper()
	return open(t, spec, drill.KeepFailed)
}

func open(t testing.TB, spec drill.Spec, keep drill.Keep) *drill.Drill {
	t.Helper()
	spec, opts := setUp(t, spec)
	opts.Keep = keep
	ctx := t.Context()
	d, err := drill.Open(ctx, spec, opts)
	t.Cleanup(func() {
		// The test's context may be canceled by now, which Close would take for an interruption.
		if err := d.Close(context.WithoutCancel(ctx)); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log("run directory: " + d.Folder())
	return d
}

// setUp opens the runtime for the rest of the test. It returns the spec, completed from the environment, and the options of a new run.
func setUp(t testing.TB, spec drill.Spec) (drill.Spec, drill.Options) {
	t.Helper()
	stateDir, stateErr := userdir.State()
	cacheDir, cacheErr := userdir.Cache()
	etcd, restoreEtcd, err := release.Parse(os.Getenv("ETCD_DRILL_ETCD"), "")
	if err := errors.Join(stateErr, cacheErr, err, os.Setenv(initdir.Variable, testDir)); err != nil {
		t.Fatal(err)
	}
	if spec.Etcd == "" && spec.RestoreEtcd == "" {
		spec.RestoreEtcd = restoreEtcd
	}
	config := host.Config{
		Choice:   host.Choice(os.Getenv("ETCD_DRILL_RUNTIME")),
		Etcd:     etcd,
		Linked:   linked.Etcd(),
		Program:  linked.Etcd().Program,
		Kube:     kube.Config{Image: os.Getenv("ETCD_DRILL_IMAGE")},
		Needs:    drillspec.Needs(spec),
		CacheDir: cacheDir,
		StateDir: stateDir,
		Progress: func(text string) { t.Log(text) },
	}
	if drillspec.NeedsProcesses(spec) {
		config.Choice = host.Process
	}
	runtime, err := host.Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	if runtime.Why != "" {
		t.Log("runtime: " + runtime.Why)
	}
	t.Cleanup(func() { runtime.Close() }) //nolint:errcheck // the drill has cleaned up by then
	if embedded := config.Linked; spec.UserBackup == nil && embedded.Is(cmp.Or(spec.Etcd, etcd, embedded.Version)) {
		if err := checkEmbeddedEtcd(t.Context(), runtime); err != nil {
			t.Fatal(err)
		}
	}
	id := harness.NewRunID()
	return spec, drill.Options{
		Runtime:  runtime,
		Chosen:   runtime.Why,
		RunID:    id,
		Folder:   filepath.Join(t.ArtifactDir(), id),
		StateDir: stateDir,
		Embedded: linked.Etcd().Program,
		Worker:   offline.Worker{Path: linked.Etcd().Program, Env: []string{workerEnv + "=1"}},
	}
}
