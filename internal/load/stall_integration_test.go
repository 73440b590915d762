//go:build integration

package load

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestWorkloadRecordsStallWithProbesLostLease(t *testing.T) {
	m := loadtest.StartMember(t)
	workload, err := Start(t.Context(), Options{Targets: []Target{m}, Ledger: newMemLedger(), Workers: 1})
	check(t, err)
	check(t, workload.StopWriting(t.Context())) // the lease probe runs after the workers have stopped
	monitor := &workload.options.Observer.stalls
	monitor.mu.Lock()
	if !monitor.lastCheck.IsZero() {
		monitor.lastCheck = monitor.lastCheck.Add(-time.Hour)
	}
	monitor.mu.Unlock()
	p := workload.newProber(m.Dial(t), m.Name())
	renewed := renewal{lease: 1, grantedAt: time.Now().Add(-time.Hour)}.next(600, time.Now().Add(-time.Minute), m.Name())
	check(t, checkRenewedKeySurvived(t.Context(), p, grantedLease{id: 1, renewal: renewed})) // the key does not exist
	_, err = workload.Stop(t.Context())
	check(t, err)
	if seen := (evidence.Observations{Violations: p.violations}); len(p.violations) != 1 || seen.Failed() {
		t.Errorf("got %+v, want one violation that the stall explains", p.violations)
	}
}
