//go:build integration && nightly

package recovery_test

import (
	"context"
	"path/filepath"
	"slices"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// failureRecorder keeps a drill that does not pass from failing the test.
type failureRecorder struct {
	testing.TB
	hasFailed bool
}

func (f *failureRecorder) Error(...any) { f.hasFailed = true }

func restoreWithFixedToken(ctx context.Context, r drilltest.RestoreRequest) error {
	r.Token = "fixed"
	return restore(ctx, r)
}

func TestAFixedTokenFailsTheSameFilesInFunctionsAndCommands(t *testing.T) {
	dir, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	entryPoints := map[string]func(testing.TB, drill.Spec) drill.Report{
		"functions": func(t testing.TB, spec drill.Spec) drill.Report {
			return drilltest.RunRecovery(t, spec, save, restoreWithFixedToken)
		},
		"commands": func(t testing.TB, spec drill.Spec) drill.Report {
			spec.BackupCommand = filepath.Join(dir, "save.sh")
			spec.RestoreCommand = "DRILL_TOKEN=fixed " + filepath.Join(dir, "restore-member.sh")
			return drilltest.Run(t, spec)
		},
	}
	for name, spec := range drilltest.RecoveryScenarios() {
		for entryPoint, run := range entryPoints {
			t.Run(name+"/"+entryPoint, func(t *testing.T) {
				t.Parallel()
				g := NewWithT(t)
				recorder := &failureRecorder{TB: t}
				result := run(recorder, spec)
				repeatsID := slices.Contains([]string{"other-size.yaml", "same-backup-twice.yaml", "second-restore.yaml"}, name)
				g.Expect(recorder.hasFailed).To(Equal(repeatsID), "%+v", result.Verdict.Findings)
				if repeatsID {
					g.Expect(result.Result()).To(Equal(report.Failed))
					g.Expect(result.Verdict.Findings).To(HaveEach(HaveField("Kind", verdict.StaleID)))
				}
			})
		}
	}
}

func TestKnownAcceptsAFunctionsFixedToken(t *testing.T) {
	for name, spec := range drilltest.RecoveryScenarios() {
		if name == "second-restore.yaml" {
			spec.Known = "- {kind: stale-id, reason: the old volumes are deleted first}"
			drilltest.RunRecovery(t, spec, save, restoreWithFixedToken)
			return
		}
	}
	t.Error("second-restore.yaml is missing")
}
