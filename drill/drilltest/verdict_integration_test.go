//go:build integration

package drilltest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// buildWith returns a directory with the embedded tools, one of which first runs a script.
func buildWith(t *testing.T, tool, script string) string {
	dir := t.TempDir()
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		prologue := ""
		if name == tool {
			prologue = script
		}
		text := fmt.Sprintf("#!/usr/bin/env bash\ntool=%q\n%s\nexec -a %s \"$tool\" \"$@\"\n", value(os.Executable()), prologue, name)
		if err := subprocess.WriteProgram(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// altersBalances is a script for etcd that changes stored values at every start.
const altersBalances = `for arg; do
  db=${arg#--data-dir=}/member/snap/db
  [[ -f $db ]] && perl -pi -e s/balance-100/balance-000/g "$db"
done`

// repeatsFirstSnapshot is a script for etcdctl.
const repeatsFirstSnapshot = `if [[ " $* " == *" save "* ]]; then
  for arg; do [[ $previous == save ]] && file=$arg; previous=$arg; done
  [[ -f $0.first ]] && exec cp "$0.first" "$file"
  (exec -a etcdctl "$tool" "$@") && exec cp "$file" "$0.first"
fi`

// startToFail starts one member for a test that is expected to fail.
func startToFail(t *testing.T, spec drill.Spec) (*drilltest.Cluster, *lastCleanup) {
	t.Setenv("TMPDIR", t.TempDir()) // a failed test keeps its run directory
	spec.Members = 1
	recorder := &lastCleanup{TB: t}
	return drilltest.Start(recorder, spec), recorder
}

// putAndCompact puts a key, and compacts all earlier revisions if compact is set.
func putAndCompact(t *testing.T, etcd *drilltest.Cluster, key, text string, compact bool) {
	client := value(clientv3.New(etcd.Config()))
	defer client.Close() //nolint:errcheck // every request has returned
	if revision := value(client.Put(t.Context(), key, text)).Header.Revision; compact {
		value(client.Compact(t.Context(), revision))
	}
}

func TestARestoresVerdictDoesNotCoverLaterSteps(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Etcd = buildWith(t, "etcd", "if [[ -e $0.armed ]]; then\n"+altersBalances+"\nfi")
	etcd, test := startToFail(t, spec)
	putAndCompact(t, etcd, "account", "balance-100", false)
	backup := etcd.Backup()
	etcd.Restore(backup)
	etcd.Inject(faults.Wipe(faults.All))
	g.Expect(matchers.HaveIntactKeyspace().Match(etcd)).Error().To(gomega.MatchError(gomega.ContainSubstring("cannot tell")))
	g.Expect(etcd.Report().Verdict).To(matchers.BeInconclusive())

	etcd.Restore(backup)
	g.Expect(os.WriteFile(filepath.Join(spec.Etcd, "etcd.armed"), nil, 0o600)).To(gomega.Succeed())
	etcd.Inject(faults.Stop(faults.All))
	g.Expect(etcd).To(matchers.HaveIntactKeyspace())
	g.Expect(etcd).To(matchers.HaveLostQuorum(), "the matcher must not heal the cluster")
	requireFailure(t, "final verification", test.last)
	g.Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.Changed, "account")))
}

func TestAnOverwrittenKeyIsComparedUnlessItWasCompacted(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Etcd = buildWith(t, "etcd", altersBalances)
	etcd, _ := startToFail(t, spec)
	putAndCompact(t, etcd, "account", "balance-100", false)
	etcd.Do("restart: all")
	putAndCompact(t, etcd, "account", "closed", true)
	etcd.Do("stop: all")
	etcd.Heal()
	g.Expect(etcd.Report().Verdict.Notes).To(gomega.ContainElement(gomega.ContainSubstring("not be compared")))

	putAndCompact(t, etcd, "account", "balance-100", false)
	etcd.Do("restart: all")
	putAndCompact(t, etcd, "account", "closed", false)
	requireFailure(t, "FAILED", func() { etcd.Do("kill: all") })
	g.Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.Changed, "account")))
}

// No ledger shows that the member has acknowledged the write, as for a member to which no worker writes.
func TestASnapshotMustHaveItsMembersRevision(t *testing.T) {
	spec := smallSpec(t)
	spec.Etcd = buildWith(t, "etcdctl", repeatsFirstSnapshot)
	etcd, _ := startToFail(t, spec)
	etcd.Backup()
	putAndCompact(t, etcd, "account", "balance-100", false)
	requireFailure(t, "FAILED", func() { etcd.Restore(etcd.Backup()) })
	gomega.NewWithT(t).Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.Outdated, "")))
}
