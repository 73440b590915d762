package drilltest

import (
	"context"
	"fmt"
	"io/fs"
	"iter"
	"path"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	drillspec "github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// RecoveryScenarios yields the name and the spec of each built-in disaster for backup and restore code, such as "second-restore.yaml".
// They are the files of "rehearse --scenario builtin/recovery", always in the same order. Pass each spec to [RunRecovery], in a subtest or
// a Ginkgo spec of its own.
//
// A spec's fields have the file's settings, so changing one has the effect of the corresponding flag. For example, set Known to accept a
// risk, or TLS to false.
func RecoveryScenarios() iter.Seq2[string, drill.Spec] {
	return func(yield func(string, drill.Spec) bool) {
		files := builtin.RecoveryFiles()
		entries, _ := fs.ReadDir(files, ".") // reading embedded files does not fail
		for _, entry := range entries {
			text, _ := fs.ReadFile(files, entry.Name())
			spec := drillspec.DefaultSpec()
			spec.Scenario = string(text)
			spec.ScenarioFile = path.Join("builtin/recovery", entry.Name())
			if !yield(entry.Name(), drill.Spec(drillspec.WithSettingsMoved(spec).Request)) {
				return
			}
		}
	}
}

// RunRecovery is like [Run] for a spec with a scenario, in which save takes the backups and restore restores them. [Cluster.UseBackup] and
// [Cluster.UseRestore] describe the functions. One of them may be nil, which leaves that part to etcdctl or etcdutl.
//
// If a spec from [RecoveryScenarios] cannot apply to the functions, the test is skipped with the reason.
//
// The functions must report a failure by returning an error, because some scenarios expect one. A panic counts as an error. A failed
// assertion always fails the test.
func RunRecovery(
	t testing.TB,
	spec drill.Spec,
	save func(ctx context.Context, member clientv3.Config, dir string) error,
	restore func(ctx context.Context, r RestoreRequest) error,
) drill.Report {
	t.Helper()
	request := drillspec.WithFunctions(requestOf(spec), save != nil, restore != nil)
	if !drillspec.HasOwnCode(request) {
		t.Fatal(fmt.Errorf("RunRecovery: %w: both functions are nil", drill.ErrUsage))
	}
	var code functions
	if save != nil {
		code.backup = new(backupCode(save))
	}
	if restore != nil {
		code.restore = new(restoreCode(restore))
	}
	return run(t, request, code)
}

// recoveryOriginal returns the result of RecoveryScenarios from which the user has made a spec, if there is one.
func recoveryOriginal(spec drillspec.Spec) (_ drill.Spec, found bool) {
	for _, original := range RecoveryScenarios() {
		if original.Scenario == spec.Scenario {
			return original, true
		}
	}
	return drill.Spec{}, false
}
