//go:build integration && soak

package main

import (
	"fmt"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// TestLivePowerCuts is TestPowerCuts with new files. It accepts every outcome that agrees with the ledger. A seed determines the damage,
// but etcd chooses the pages.
func TestLivePowerCuts(t *testing.T) {
	t.Parallel()
	first, last := etcdtest.Seeds(t)
	recording := recordPages(t, false)
	var mutex sync.Mutex
	outcomes := map[string]map[string]int{}
	t.Run("seed", func(t *testing.T) {
		for seed := first; seed <= last; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				trial := newCutTrial(t, recording, drawCutPlan(recording, seed))
				outcome, _ := trial.recover()
				mutex.Lock()
				defer mutex.Unlock()
				if outcomes[trial.situation] == nil {
					outcomes[trial.situation] = map[string]int{}
				}
				outcomes[trial.situation][outcome]++
			})
		}
	})
	t.Log(outcomes)
	ordinary := outcomes[ordinaryCut]
	full := ordinary[inFull] + ordinary[asItIs]
	total := full + ordinary[withHoles] + ordinary[suspected] + ordinary[refused]
	if total >= 50 && full*100 < total*85 || total >= 5 && full == 0 { // a few seeds say little about the share
		t.Errorf("%d of %d files were recovered in full, want 85%%", full, total)
	}
}
