package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// responseDefects returns the defects that violate consistency rules for responses and watch events.
func responseDefects() []TableEntry {
	full := Label("full")
	return []TableEntry{
		Entry("events that are delivered twice in one response", full, survivorSnapshot, map[string]wantFinding{
			"watch-tells-twice": {verify.WatchOrder, ""},
		}),
		Entry("responses with a revision that does not exist yet", full, survivorSnapshot, map[string]wantFinding{
			"answer-revision-ahead": {verify.Rewound, "before the write"},
		}),
		Entry("local reads without a quorum", full, survivorSnapshot, map[string]wantFinding{
			"local-read-asks-others": {verify.Helpless, "serializable"},
		}),
	}
}
