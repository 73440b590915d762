package consumer

import (
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

func TestConsumer(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "consumer")
}

// This file needs no other, so you can copy it into your own module.
var _ = It("restores a snapshot, and then a database file", func() {
	spec := drill.DefaultSpec()
	spec.Keys = 400
	spec.Workers = 8
	etcd := drilltest.Start(GinkgoTB(), spec)
	etcd.StartWorkload()

	By("killing a majority, and restoring the survivor's snapshot")
	etcd.Inject(faults.Kill(faults.Quorum))
	Expect(etcd).To(HaveLostQuorum())
	etcd.Restore(etcd.Backup()) // fails unless the keyspace is intact and the cluster ID is new

	By("killing every member, and restoring one member's database file")
	etcd.Inject(faults.Kill(faults.All))
	etcd.Restore(etcd.CopyDB())

	restores := etcd.Finish().Scenario.Recoveries()
	Expect(restores).To(HaveLen(2))
	Expect(restores[0].Plan.HashChecked).To(BeTrue(), "a snapshot ends with its hash")
	Expect(restores[1].Plan.HashChecked).To(BeFalse(), "a database file has no hash, so the restore needs --skip-hash-check")
	Expect(restores[1].NewCluster).NotTo(BeElementOf(restores[0].OldCluster, restores[0].NewCluster))
})
