package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// All members have the same fault, as when they share a storage system or a network. Clients write before, during and after the fault.
var _ = Describe("all members degraded", Label("etcd", "disaster:all-troubled", "size:3"), func() {
	DescribeTable("the same cluster recovers with every acknowledged write",
		func(ctx SpecContext, fault faults.Fault) {
			etcd := startClusterFor(ctx, fault, 3)
			etcd.StartWorkload()

			etcd.Inject(fault)
			etcd.Heal()
			etcd.Do("writes: 100")

			Expect(etcd.Finish().Verdict).To(BeIntact())
		},
		Entry("their disks are full", Label("nightly"), faults.FullDisk(faults.All)),
		Entry("their disks fail", Label("nightly"), faults.FailDisk(faults.All)),
		Entry("their disks are slow", Label("nightly"), faults.SlowDisk(faults.All)),
		Entry("their network is slow", Label("nightly"), faults.SlowNetwork(faults.All)),
		Entry("their network loses packets", Label("nightly", "containers"), faults.LossyNetwork(faults.All)),
	)
})
