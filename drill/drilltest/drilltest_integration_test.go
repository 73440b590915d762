//go:build integration

package drilltest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

// errorRecorder records the errors of a test that is expected to fail.
type errorRecorder struct {
	testing.TB
	messages string
}

func (f *errorRecorder) Error(args ...any) { f.messages += fmt.Sprint(args...) }

func TestOpenedDrillIsClosedWithTheTest(t *testing.T) {
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	state := t.TempDir()
	t.Setenv("ETCD_DRILL_STATE_DIR", state)
	records := func() []string {
		paths, _ := filepath.Glob(filepath.Join(state, "*.jsonl"))
		return paths
	}
	t.Run("spec", func(t *testing.T) {
		if _, err := drilltest.Open(t, drill.DefaultSpec()).Start(t.Context()); err != nil || len(records()) != 1 {
			t.Errorf("got error %v and the run records %q, want one running cluster", err, records())
		}
	})
	if left := records(); len(left) > 0 {
		t.Errorf("the run was not cleaned up: %q", left)
	}
}

func TestCorruptBackupFailsTest(t *testing.T) {
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	t.Setenv("ETCD_DRILL_STATE_DIR", t.TempDir())
	data, err := os.ReadFile("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err != nil {
		t.Fatal(err)
	}
	truncated := filepath.Join(t.TempDir(), "cut.db")
	if err := os.WriteFile(truncated, data[:len(data)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	f := &errorRecorder{TB: t}
	report := drilltest.Run(f, drill.Spec{Members: 1, UserBackup: &drill.UserBackup{File: truncated}})
	if report.Verdict.Outcome != drill.Damaged || !strings.Contains(f.messages, "FAILED") {
		t.Errorf("got outcome %s and errors %s, want Damaged and an error containing FAILED", report.Verdict.Outcome, f.messages)
	}
}
