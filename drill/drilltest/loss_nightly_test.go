//go:build integration && nightly

package drilltest_test

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// busyHit starts a fault once 100 further writes have been acknowledged.
type busyHit struct {
	faults.Injury
	writes <-chan struct{}
}

func (b busyHit) Hit(ctx context.Context, v faults.Victim) error {
	for range 100 {
		select {
		case <-b.writes:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return b.Injury.Hit(ctx, v)
}

// An instant kill is not enough, because all of the writes during it can be committed after the last reading.
func TestWritesDuringAFaultMakeTheLossALowerBound(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	backup := etcd.Backup()
	putMany(t, client, 20)
	acknowledged := 20
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var writers sync.WaitGroup
	var mu sync.Mutex
	writes := make(chan struct{})
	for range 4 {
		writers.Go(func() {
			for ctx.Err() == nil {
				if _, err := client.Put(ctx, "/mine", "1"); err == nil {
					mu.Lock()
					acknowledged++
					mu.Unlock()
					select {
					case writes <- struct{}{}:
					default:
					}
				}
			}
		})
	}
	etcd.Inject(faults.New(busyHit{Injury: faults.Kill(faults.All).Injury(), writes: writes}, faults.All))
	cancel()
	writers.Wait()
	etcd.Restore(backup)
	g.Expect(etcd.Report().Verdict.Loss.Writes).To(gomega.BeNumerically(">=", 20))
	if matches, _ := matchers.HaveLostAtMost(acknowledged - 1).Match(etcd); matches {
		t.Errorf("got %+v, want %d writes or a lower bound", etcd.Report().Verdict.Loss, acknowledged)
	}
}

func TestEachLostPutNextToTheWorkloadCounts(t *testing.T) {
	etcd, client, _ := startSingle(t, smallSpec(t))
	etcd.StartWorkload()
	etcd.Do("writes: pause")
	putMany(t, client, 1)
	backup := etcd.Backup()
	putMany(t, client, 20)
	etcd.Inject(faults.Wipe(faults.All))
	etcd.Restore(backup)
	gomega.NewWithT(t).Expect(etcd.Report().Verdict.Loss.Writes).To(gomega.BeEquivalentTo(20))
}

func TestAKeyThatABackupScriptWritesAfterItsSnapshotIsLost(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Members = 1
	spec.BackupCommand = filepath.Join(t.TempDir(), "save.sh")
	const script = `#!/bin/sh -eu
etcdctl --endpoints "$DRILL_ENDPOINTS" put /backup/started 1
etcdctl --endpoints "$DRILL_ENDPOINTS" snapshot save "$DRILL_STORE/a.db"
etcdctl --endpoints "$DRILL_ENDPOINTS" put /backup/done 1
`
	g.Expect(subprocess.WriteProgram(spec.BackupCommand, []byte(script), 0o700)).To(gomega.Succeed())
	spec.Scenario = "max-lost: 1\nsteps:\n- writes: pause\n- backup: a\n- wipe: all\n- restore: a\n"
	g.Expect(drilltest.Run(t, spec).Verdict.Loss.Writes).To(gomega.BeEquivalentTo(1))
}

func TestTheTimeOfAFailoverIsItsGapInWrites(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd := drilltest.Start(t, smallSpec(t))
	etcd.StartWorkload()
	etcd.Inject(faults.Kill(faults.Leader))
	etcd.Heal()
	g.Expect(matchers.HaveRecoveredWithin(time.Hour).Match(etcd)).Error().To(gomega.HaveOccurred())
	g.Expect(etcd.Finish()).To(gomega.And(
		matchers.HaveRecoveredWithin(time.Hour), gomega.Not(matchers.HaveRecoveredWithin(time.Millisecond)), matchers.HaveLostAtMost(0)))
}

func TestOnlyABackupOfTheFailedClusterHasAnExactLoss(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd := drilltest.Start(t, smallSpec(t))
	client := value(clientv3.New(etcd.Config()))
	defer client.Close() //nolint:errcheck // every request has returned
	backup := etcd.Backup()
	putMany(t, client, 3)
	etcd.Inject(faults.Stop(faults.All))
	etcd.Heal()
	g.Expect(etcd).To(matchers.HaveLostAtMost(0))

	putMany(t, client, 4)
	etcd.Inject(faults.Stop(faults.Quorum))
	etcd.Do("recover: force-new-cluster")
	g.Expect(etcd).To(matchers.HaveLostAtMost(0))

	putMany(t, client, 5)
	etcd.Restore(backup)
	g.Expect(etcd.Report().Verdict.Loss.Writes).To(gomega.BeNumerically(">=", 5))
	g.Expect(matchers.HaveLostAtMost(11).Match(etcd)).Error().To(gomega.HaveOccurred())
}

func TestAForcedClusterLosesTheOwnKeysThatItsSurvivorLacks(t *testing.T) {
	etcd := drilltest.Start(t, smallSpec(t))
	etcd.StartWorkload()
	etcd.Do("writes: pause")
	etcd.Do("stop: m3")
	config := etcd.Config()
	config.Endpoints = []string{etcd.Endpoint("m1")}
	client := value(clientv3.New(config))
	defer client.Close() //nolint:errcheck // every request has returned
	putMany(t, client, 7)
	etcd.Do("wipe: [m1, m2]")
	etcd.Do("recover: force-new-cluster")
	gomega.NewWithT(t).Expect(etcd.Report().Verdict.Loss.Writes).To(gomega.BeNumerically(">=", 7))
}
