//go:build integration && nightly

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
