package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
)

// A power failure has left a part of a record at the end of every WAL. That record was never acknowledged.
var _ = Describe("torn WALs", Label("etcd", "disaster:all-killed", "size:3", "nightly"), func() {
	DescribeTable("can be recovered from, both before and after etcd has repaired them", func(ctx SpecContext, steps ...string) {
		etcd := startWorkload(ctx, drill.Spec{Members: 3, SeparateWAL: true})
		for _, fault := range [][]string{{"tear-log: all"}, {"tear-log: all", "heal: all", "writes: 50", "kill: all"}} {
			etcd.Backup() // a replay starts from it
			etcd.Do("writes: 50")
			for _, step := range append(fault, steps...) {
				etcd.Do(step)
			}
		}
		Expect(etcd.Finish().Verdict).To(BeIntact())
	},
		Entry("a replay", Label("via:replay"), "recover: replay"),
		Entry("a forced cluster", Label("via:force-new-cluster"), "recover: force-new-cluster"),
	)
})
