// Package drilltest runs drills in Go tests.
//
//	func TestTheClusterComesBack(t *testing.T) { drilltest.Run(t, drill.DefaultSpec()) }
//
// Only tests import it. The test program is started again to run members and to open backups; then neither its tests nor its TestMain run.
//
// This package is public: what it offers works in every later release.
package drilltest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// asWorker is the variable that has the test program open backups, because a damaged file can end the process that reads it.
const asWorker = "ETCD_DRILL_TEST_WORKER"

func init() { //nolint:gochecknoinits // the one place that a test program without a TestMain reaches before its tests
	linked.Main()
	if os.Getenv(asWorker) == "" {
		return
	}
	if err := offline.Serve(os.Stdin, os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Run breaks a test cluster, recovers it and verifies the data, as the spec says. The test fails if that does not pass. With the flag
// -artifacts, go test keeps the report and its evidence.
//
// ETCD_DRILL_RUNTIME and ETCD_DRILL_ETCD choose where members run, and on which etcd, as for the command etcd-drill.
func Run(t testing.TB, spec drill.Spec) drill.Report {
	t.Helper()
	state, noState := userdir.State()
	cache, noCache := userdir.Cache()
	etcd, restored, err := release.Parse(os.Getenv("ETCD_DRILL_ETCD"), "")
	if err := errors.Join(noState, noCache, err); err != nil {
		t.Fatal(err)
	}
	if spec.Etcd == "" && spec.RestoreEtcd == "" {
		spec.RestoreEtcd = restored
	}
	runtime, err := host.Open(t.Context(), host.Config{
		Choice: host.Choice(os.Getenv("ETCD_DRILL_RUNTIME")), Etcd: etcd, Linked: linked.Etcd(), CacheDir: cache,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.Close() //nolint:errcheck // nothing is lost by closing
	id := harness.NewRunID()
	told, err := drill.Rehearse(t.Context(), spec, drill.Options{
		Runtime: runtime, RunID: id, Folder: filepath.Join(t.ArtifactDir(), id), StateDir: state,
		Worker: offline.Worker{Path: linked.Etcd().Program, Env: []string{asWorker + "=1"}},
	})
	if told.SchemaVersion == 0 { // it did not begin
		t.Fatal(err)
	}
	var text strings.Builder
	if err := errors.Join(err, report.WriteText(&text, told, report.Style{})); err != nil {
		t.Error(err)
	}
	if told.Result() != report.Passed {
		t.Error(text.String())
	}
	return told
}
