//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// stateDefects returns the defects that affect state created before a disaster and used after it.
func stateDefects() []TableEntry {
	return []TableEntry{
		Entry("leases that are older than the leader", survivorSnapshot, map[string]wantFinding{
			"lease-forgotten-by-leader": {verdict.LeaseLate, "/use/held/"},
		}),
		Entry("permissions after a restart", withUsers, map[string]wantFinding{"roles-not-loaded": {verdict.Denied, "roles allow it"}}),
		Entry("a defragmentation of many records", largeWorkload, map[string]wantFinding{"defrag-loses-records": {verdict.Missing, ""}}),
		Entry("an alarm that was disarmed", survivorSnapshot, map[string]wantFinding{"disarmed-alarm-returns": {verdict.Dead, "alarm"}}),
		Entry("a password that was changed", withUsers, map[string]wantFinding{
			"password-not-changed": {verdict.Unprotected, "previous password"},
		}),
	}
}

// largeWorkload makes etcd defragment more than 10,000 records, which takes several batches. See scenarios/with_large_data_test.go.
func largeWorkload(s *drill.Spec) {
	s.Workload = drill.Heavy
	s.Keys = 30_000
	s.Workers = 64
}
