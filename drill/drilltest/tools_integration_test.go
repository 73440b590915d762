package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestARestoreToolThatDisobeysFailsTheTest(t *testing.T) {
	for name, c := range map[string]struct{ addedFlag, step, want string }{
		"hash":    {"--skip-hash-check", "restore: a", "does not enforce the hash check"},
		"WAL":     {"--wal-dir=", "restore: a", "--wal-dir"},
		"promise": {"--mark-compacted=false", "backup-tools", "--mark-compacted"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := smallSpec(t)
			spec.SeparateWAL = true
			spec.Etcd = buildWith(t, "etcdutl", `[[ $2 == restore ]] && set -- "$@" `+c.addedFlag)
			etcd, _ := startToFail(t, spec)
			etcd.StartWorkload()
			etcd.Do("backup: a")
			requireFailure(t, c.want, func() { etcd.Do(c.step) })
			gomega.NewWithT(t).Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.BadTool, "")))
		})
	}
}
