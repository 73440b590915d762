//go:build integration && nightly

package drilltest_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestAWriteOfAReservedKeyIsNamedAsTheLikelyCause(t *testing.T) {
	etcd, _ := startToFail(t, smallSpec(t))
	etcd.StartWorkload()
	putAndCompact(t, etcd, "/w00/canary", "alive", false)
	requireFailure(t, "probably", func() { etcd.Restore(etcd.Backup()) })
	gomega.NewWithT(t).Expect(etcd.Report().Verdict).To(matchers.BeDamaged(matchers.WithFinding(verdict.Phantom, "/w00/canary")))
}

func TestTheLongestGapMeasuresAFailover(t *testing.T) {
	etcd := drilltest.Start(t, smallSpec(t))
	etcd.StartWorkload()
	etcd.Inject(faults.Kill(faults.Leader))
	etcd.Heal()
	const halfElectionTimeout = 500 * time.Millisecond
	gomega.NewWithT(t).Expect(etcd.Finish().Clients.LongestGap.Duration).To(gomega.BeNumerically(">", halfElectionTimeout))
}
