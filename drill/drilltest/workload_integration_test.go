package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// smallSpec returns a spec for local processes with a small workload.
func smallSpec(t *testing.T) drill.Spec {
	t.Helper()
	etcdtest.SkipIfShort(t)
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	t.Setenv("ETCD_DRILL_STATE_DIR", t.TempDir())
	spec := drill.DefaultSpec()
	spec.Keys = 100
	spec.Workers = 4
	return spec
}

func TestAWorkloadIsVerifiedWhenTheTestEnds(t *testing.T) {
	spec := smallSpec(t)
	spec.Members = 1
	recorder := &lastCleanup{TB: t}
	etcd := drilltest.Start(recorder, spec)
	requireFailure(t, "Call StartWorkload first", func() { etcd.Do("writes: 1") })
	etcd.StartWorkload()
	gomega.NewWithT(t).Expect(etcd.Do("wipe: leader")).To(gomega.Equal([]string{"m1"}))
	requireFailure(t, "Add a restore step", recorder.last)
	requireFailure(t, "has been removed", etcd.Heal)
	requireFailure(t, "has already failed", func() { etcd.Finish() })
}

// lastCleanup lets a test call the last cleanup function early.
type lastCleanup struct {
	fatalRecorder
	last func()
}

func (c *lastCleanup) Cleanup(cleanup func()) {
	c.last = cleanup
	c.TB.Cleanup(cleanup)
}

func TestRepeatedFaultsVaryAndAWipedMinorityIsReplaced(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	etcd := drilltest.Start(t, spec)
	endpoints := etcd.Config().Endpoints
	var victims []string
	for _, fault := range []faults.Fault{faults.Kill(faults.Minority), faults.Wipe(faults.Minority)} {
		etcd.Inject(fault)
		g.Expect(etcd).To(matchers.HaveKeptQuorum())
		victims = append(victims, etcd.Outage().Victims...)
		etcd.Heal()
	}
	g.Expect(victims[0]).NotTo(gomega.Equal(victims[1]), "with seed %d", spec.Seed)
	g.Expect(etcd.Outage()).To(gomega.BeNil())
	g.Expect(etcd.Config().Endpoints).To(gomega.Equal(endpoints))
}

func TestVerifyHealedWithoutAnOutage(t *testing.T) {
	spec := smallSpec(t)
	spec.Members = 1
	spec.Backup = drill.Before
	ctx := t.Context()
	d := drilltest.Open(t, spec)
	cluster := value(d.Start(ctx))
	load := value(d.StartLoad(ctx, cluster, drill.Mixed))
	g := gomega.NewWithT(t)
	g.Expect(load.AwaitFilled(ctx)).To(gomega.Succeed())
	g.Expect(d.VerifyHealed(ctx, drill.Healed{Ledger: value(load.Stop(ctx)), Cluster: cluster})).To(matchers.BeIntact())
}

func TestTheWorkloadFollowsAnAddedMember(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Members = 1
	etcd := drilltest.Start(t, spec)
	etcd.StartWorkload()
	etcd.Do("add: m7")
	etcd.Do("move-leader: m7")
	etcd.Do("remove: m1")
	etcd.Do("writes: 20")

	soFar := etcd.Report()
	g.Expect(soFar.ToolVersion).NotTo(gomega.BeEmpty())
	g.Expect(soFar.Clients.Unmeasured).To(gomega.BeEmpty())
	g.Expect(soFar.Clients.Acknowledged).To(gomega.BeNumerically(">=", 20))
	g.Expect(soFar.Clients.Elected).To(gomega.ContainElement("m7"))
}
