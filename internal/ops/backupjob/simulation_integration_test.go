//go:build integration

package backupjob

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
)

func TestQuarterOfHourlyJobs(t *testing.T) {
	t.Log(simulate(t, 1, backupdir.Policy{Last: 3, Daily: 2}, 365/4*24))
}

// simulate runs hourly jobs, and returns how often each situation occurred. Now and then, a neighbor that has a different cluster with the
// same ID uses the directory too.
func simulate(t *testing.T, seed uint64, policy backupdir.Policy, hours int) map[string]int {
	s := newShared(t, policy)
	w := newWorld(s, "main", seed)
	neighbor := newWorld(s, "neighbor", seed)
	for w.hour < hours {
		w.runHour()
		if w.hour%50 == 0 {
			neighbor.cluster = w.cluster
			neighbor.runHour()
		}
	}
	return s.seen
}

func TestJobsWithoutPolicyDeleteNothingAndLeaveTheReserve(t *testing.T) {
	if seen := simulate(t, 2, backupdir.Policy{}, 100); seen["room only to save"] == 0 || seen["no room"] == 0 {
		t.Errorf("the disk never filled up: %v", seen)
	}
}
