package drilltest_test

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/docs/examples/myapp"
	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// This Ginkgo spec kills a majority of the members during a workload, and restores the cluster from the survivor's snapshot.
func ExampleStart() {
	var _ = ginkgo.It("recovers from the loss of a majority", func(ctx ginkgo.SpecContext) {
		etcd := drilltest.Start(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), drill.DefaultSpec())
		etcd.StartWorkload()
		etcd.Inject(faults.Kill(faults.Quorum))
		gomega.Expect(etcd).To(matchers.HaveLostQuorum())
		etcd.Restore(etcd.Backup())
		gomega.Expect(etcd).To(matchers.HaveIntactKeyspace())
		gomega.Expect(etcd).To(matchers.HaveFreshClusterID())
	})
}

// This test checks that an application forgets a write that a restore has lost.
func ExampleStart_application() {
	// In a test file, declare this as func TestRestore(t *testing.T).
	_ = func(t *testing.T) {
		g := gomega.NewWithT(t)
		etcd := drilltest.Start(t, drill.DefaultSpec())
		app := myapp.Start(etcd.Config())
		defer app.Stop()
		backup := etcd.Backup()
		g.Expect(app.SetRoute("lost")).To(gomega.Succeed())
		g.Eventually(app.Route, time.Minute).Should(gomega.Equal("lost"))

		etcd.Inject(faults.Kill(faults.All))
		etcd.Restore(backup) // after RestoreWithoutBump, the cache would stay stale
		g.Eventually(app.Route, time.Minute).Should(gomega.BeEmpty())
	}
}

// Spec.Fault prepares the members for a network fault, and Inject injects it.
func ExampleStart_networkFault() {
	// In a test file, declare this as func TestPartition(t *testing.T).
	_ = func(t *testing.T) {
		spec := drill.DefaultSpec()
		spec.Fault = "partition"
		etcd := drilltest.Start(t, spec)
		etcd.StartWorkload()
		etcd.Inject(faults.Partition(1))
		etcd.Heal()
	}
}

func ExampleRun() {
	// In a test file, declare this as func TestRecovery(t *testing.T).
	_ = func(t *testing.T) {
		spec := drill.DefaultSpec()
		spec.Keys = 1000
		result := drilltest.Run(t, spec)
		t.Logf("recovered in %s and lost %d writes", result.RTO.Total, result.Verdict.Loss.Writes)
	}
}

// These Ginkgo specs test a pair of functions, each with one of the built-in disasters.
func ExampleRunRecovery() {
	// Use your own functions instead.
	var save func(ctx context.Context, member clientv3.Config, dir string) error
	var restore func(ctx context.Context, r drilltest.RestoreRequest) error

	var _ = ginkgo.Describe("our recovery", func() {
		for name, spec := range drilltest.RecoveryScenarios() {
			ginkgo.It(name, func(ctx ginkgo.SpecContext) {
				drilltest.RunRecovery(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), spec, save, restore)
			}, ginkgo.SpecTimeout(5*time.Minute))
		}
	})
}
