//go:build integration && nightly

package backupjob

import (
	"fmt"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
)

// TestYearOfHourlyJobs runs seed 1, or the seeds in E2E_SEEDS.
func TestYearOfHourlyJobs(t *testing.T) {
	first, last := etcdtest.SeedsOr(t, "1")
	seen := map[string]int{}
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			for situation, count := range simulate(t, seed, backupdir.Policy{Last: 3, Daily: 2}, 365*24) {
				seen[situation] += count
			}
		})
	}
	t.Log(seen)
	if first != 1 { // only seed 1 is known to reach the rarest situations
		return
	}
	for _, situation := range []string{
		"made room", "room only to save", "no room", "killed", "clock went back", "restore", "first failed", "before the largest drop",
		"new host name", "new host name after a restart", "left alone", "wiped after an unverified snapshot",
	} {
		if seen[situation] == 0 {
			t.Errorf("the simulation never reached this situation: %s", situation)
		}
	}
}
