package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

func TestMatchersObserveAFaultThatDoInjects(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd := drilltest.Start(&fatalRecorder{TB: t}, smallSpec(t))
	requireFailure(t, "quota-backend-bytes", func() { etcd.Do("fill-quota") })
	etcd.Inject(faults.Kill(faults.Leader))
	etcd.Do("heal: all")
	g.Expect(etcd.Outage()).To(gomega.BeNil())
	victims := etcd.Do("kill: majority")
	g.Expect(etcd).To(matchers.HaveLostQuorum())
	g.Expect(etcd.Outage().Victims).To(gomega.And(gomega.Equal(victims), gomega.HaveLen(2)))
	etcd.Do("heal: all")
	requireFailure(t, "has been elected", func() { etcd.Do("expect: same-leader") })
}

func TestAnApplicationMeetsAFullQuota(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.EtcdFlags = "quota-backend-bytes=2000000"
	etcd, client, _ := startSingle(t, spec)
	etcd.Do("fill-quota")
	g.Expect(client.Put(t.Context(), "key", "value")).Error().To(gomega.MatchError(gomega.ContainSubstring("database space exceeded")))
	full := etcd.Backup()
	for _, step := range []string{"compact", "defragment: all", "request: alarm-disarm"} {
		etcd.Do(step)
	}
	g.Expect(client.Put(t.Context(), "key", "value")).Error().NotTo(gomega.HaveOccurred())
	g.Expect(etcd.Backup().Alarms).To(gomega.BeEmpty())
	g.Expect(full.Alarms).NotTo(gomega.BeEmpty())
	etcd.Restore(full)
	g.Expect(client.Put(t.Context(), "key", "value")).Error().NotTo(gomega.HaveOccurred())
	etcd.Finish()
}

func TestAnOversizedPutDoesNotShowThatWritesFail(t *testing.T) {
	spec := smallSpec(t)
	spec.EtcdFlags = "max-request-bytes=3000"
	etcd, _, _ := startSingle(t, spec)
	requireFailure(t, "cannot tell", func() { etcd.Do("expect: no-writes") })
}
