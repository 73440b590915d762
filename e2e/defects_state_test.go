package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// stateDefects are found by what was made before a disaster and is used after it.
func stateDefects() []TableEntry {
	more := Label("full")
	return []TableEntry{
		Entry("leases that are older than the leader", more, survivor, map[string]found{
			"lease-forgotten-by-leader": {verify.LeaseLate, "still has /use/held/"},
		}),
		Entry("permissions after a start", more, withUsers, map[string]found{"roles-not-loaded": {verify.Denied, "its roles allow it"}}),
		Entry("a defragmentation of many records", more, large, map[string]found{"defrag-loses-records": {verify.Missing, ""}}),
		Entry("an alarm that was disarmed", more, survivor, map[string]found{"disarmed-alarm-returns": {verify.Dead, "alarm"}}),
		Entry("a password that was changed", more, withUsers, map[string]found{
			"password-not-changed": {verify.Unprotected, "the password before"},
		}),
	}
}

// large has etcd defragment more than 10,000 records, which it does in several steps. See scenarios/large_test.go.
func large(s *drill.Spec) {
	s.Workload, s.Keys, s.Workers = drill.Heavy, 30_000, 64
}
