//go:build integration

package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestARestoreToolThatSkipsTheHashCheckFailsTheTest(t *testing.T) {
	testDisobedientTool(t, "--skip-hash-check", "restore: a", "does not enforce the hash check")
}

// testDisobedientTool requires that the step fails with the wanted text if etcdutl adds a flag to each restore.
func testDisobedientTool(t *testing.T, addedFlag, step, want string) {
	spec := smallSpec(t)
	spec.SeparateWAL = true
	spec.Etcd = buildWith(t, "etcdutl", `[[ $2 == restore ]] && set -- "$@" `+addedFlag)
	etcd, _ := startToFail(t, spec)
	etcd.StartWorkload()
	etcd.Do("backup: a")
	requireFailure(t, want, func() { etcd.Do(step) })
	gomega.NewWithT(t).Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.BadTool, "")))
}
