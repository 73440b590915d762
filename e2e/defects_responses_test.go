package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// toldDefects are found by rules on what clients are told.
func toldDefects() []TableEntry {
	more := Label("full")
	return []TableEntry{
		Entry("changes that are told twice at once", more, survivor, map[string]found{"watch-tells-twice": {verify.WatchOrder, ""}}),
		Entry("answers with a revision that does not exist", more, survivor, map[string]found{
			"answer-revision-ahead": {verify.Rewound, "before the write"},
		}),
		Entry("local reads without a quorum", more, survivor, map[string]found{"local-read-asks-others": {verify.Helpless, "serializable"}}),
	}
}
