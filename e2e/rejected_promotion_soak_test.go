//go:build e2e && soak

package e2e

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The promotion only ever times out, because etcd's response asks the client to try again. The machine's load must not excuse that.
var _ = Describe("an etcd that rejects every promotion", Label("soak", "defects"), func() {
	It("fails the drill with the warning that it logs", func(ctx SpecContext) {
		etcd := etcdWithDefects(ctx)
		GinkgoT().Setenv("DEFECT", "promotion-rejected")
		runtime := must(host.Open(ctx, host.Config{Choice: host.Process, Etcd: etcd, Program: suite.program, CacheDir: must(userdir.Cache())}))
		DeferCleanup(runtime.Close)
		spec := smallSpec(faults.Quorum, recovery.SavedSnapshot, drill.After)
		spec.History = "promote"
		report := must(drill.Rehearse(ctx, spec, drill.Options{
			Runtime:     runtime,
			Worker:      worker(),
			Folder:      tempPath("drill"),
			StateDir:    tempPath("state"),
			RunID:       harness.NewRunID(),
			Keep:        drill.KeepNone,
			ReadyWithin: 20 * time.Second,
		}))
		GinkgoWriter.Println(report.Verdict.Findings)
		Expect(report.Verdict.Outcome).To(Equal(verdict.Damaged))
		Expect(report.Verdict.Findings).To(ContainElement(And(
			HaveField("Kind", verdict.Dead),
			HaveField("Text", ContainSubstring("promote guest")),
			HaveField("Text", ContainSubstring("failed to promote a member")),
		)))
	})
})
