package scenarios_test

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// One of three members is degraded but not permanently down. The others continue, and the member catches up afterwards.
var _ = Describe("a degraded minority", Label("etcd", "disaster:minority-troubled", "size:3"), func() {
	DescribeTable("catches up with every acknowledged write",
		func(ctx SpecContext, inTurn ...faults.Fault) {
			etcd := startClusterFor(ctx, inTurn[0], 3, "--snapshot-count=100") // the other faults need no more than the first
			etcd.StartWorkload()

			for _, fault := range inTurn {
				etcd.Inject(fault)
				Expect(etcd).To(HaveKeptQuorum())
				etcd.Do("writes: 100") // the others continue to accept writes
				etcd.Heal()            // compares the members
			}

			Expect(etcd.Finish().Verdict).To(BeIntact())
		},
		Entry("it needs a Raft snapshot, is killed at every start, or has a torn WAL", Label("fault:lag", "fault:crash-loop", "fault:tear-log"),
			faults.Lag(faults.Minority), faults.CrashLoop(faults.Minority), faults.TearLog(faults.Minority)),
		Entry("its disk hangs, is full, fails or is slow",
			Label("fault:hang-disk", "fault:full-disk", "fault:fail-disk", "fault:slow-disk"),
			faults.HangDisk(faults.Minority), faults.FullDisk(faults.Minority), faults.FailDisk(faults.Minority), faults.SlowDisk(faults.Minority)),
		Entry("it remains the leader, although every request takes seconds", Label("nightly", "fault:slow-disk"),
			must(faults.WithDelay(faults.SlowDisk(faults.Leader), 900*time.Millisecond))),
		Entry("its network is slow", Label("fault:slow-network"), faults.SlowNetwork(faults.Minority)),
		Entry("its certificate expires", Label("fault:expire-cert"), faults.ExpireCert(faults.Minority)),
		Entry("its network loses packets", Label("fault:lossy-network", "containers"), faults.LossyNetwork(faults.Minority)),
	)
})
