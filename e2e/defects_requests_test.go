package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// requestDefects are found by the answers to single requests.
func requestDefects() []TableEntry {
	more := Label("full")
	return []TableEntry{
		Entry("reads with an order and a limit", more, survivor, map[string]found{"limit-before-order": {verify.WrongRead, ""}}),
		Entry("reads in a transaction", more, survivor, map[string]found{
			"txn-reads-before-puts": {verify.WrongRead, "in a transaction"},
		}),
		Entry("answers that say whether there is more", more, survivor, map[string]found{"more-forgotten": {verify.WrongRead, "more keys"}}),
		Entry("previous values", more, survivor, map[string]found{"previous-is-new": {verify.WrongRead, "previous value"}}),
		Entry("comparisons, kept leases and transactions of reads", more, usualLoad, map[string]found{
			"compare-first-key": {verify.WrongBranch, "all keys"}, "kept-lease-lost": {verify.WatchWrong, "lease"},
			"txn-reads-locally": {verify.Rewound, "linearizable"},
		}),
	}
}

// usualLoad is that of a rehearsal without flags. A read that asks no other member is old only while its member is behind, and in a short
// load it may never be.
func usualLoad(s *drill.Spec) {
	s.Keys, s.Workers = drill.DefaultSpec().Keys, drill.DefaultSpec().Workers
}
