//go:build integration

package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

// smallSpec returns a spec for local processes with a small workload.
func smallSpec(t *testing.T) drill.Spec {
	t.Helper()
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
