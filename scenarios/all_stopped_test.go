package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// All members are shut down gracefully and never restarted. Each member has flushed every write that it applied.
var _ = Describe("all stopped", Label("etcd", "disaster:all-stopped"), func() {
	It("the database of a gracefully stopped member contains every write that it applied", Label("via:db", "size:3", "nightly"),
		func(ctx SpecContext) {
			etcd := startCluster(ctx, 3)
			etcd.StartWorkload()
			etcd.Do("writes: pause")

			etcd.Inject(faults.Stop(faults.All))
			Expect(etcd).To(HaveLostQuorum())
			etcd.RestoreWithoutBump(etcd.CopyDB())

			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Scenario.Recoveries()).To(ConsistOf(HaveField("Loss.Writes", BeZero())))
		})
})
