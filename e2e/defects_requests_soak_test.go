//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// requestDefects returns the defects that are visible in the response to a single request.
func requestDefects() []TableEntry {
	return []TableEntry{
		Entry("reads with an order and a limit", survivorSnapshot, map[string]wantFinding{"limit-before-order": {verdict.WrongRead, ""}}),
		Entry("reads in a transaction", survivorSnapshot, map[string]wantFinding{
			"txn-reads-before-puts": {verdict.WrongRead, "in a transaction"},
		}),
		Entry("the More flag of range responses", survivorSnapshot, map[string]wantFinding{
			"more-forgotten": {verdict.WrongRead, "more keys"},
		}),
		Entry("previous values", survivorSnapshot, map[string]wantFinding{"previous-is-new": {verdict.WrongRead, "previous value"}}),
		Entry("comparisons, puts that keep a lease, and read-only transactions", defaultWorkload, map[string]wantFinding{
			"compare-first-key": {verdict.WrongBranch, "all keys"}, "kept-lease-lost": {verdict.WatchWrong, "lease"},
			"txn-reads-locally": {verdict.Rewound, "linearizable"},
		}),
	}
}

// defaultWorkload selects the default workload size of a rehearsal. A local read is stale only while its member lags, which may never
// happen during a short workload.
func defaultWorkload(s *drill.Spec) {
	s.Keys = drill.DefaultSpec().Keys
	s.Workers = drill.DefaultSpec().Workers
}
