//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// responseDefects returns the defects that violate consistency rules for responses and watch events.
func responseDefects() []TableEntry {
	return []TableEntry{
		Entry("events that are delivered twice in one response", survivorSnapshot, map[string]wantFinding{
			"watch-tells-twice": {verdict.WatchOrder, ""},
		}),
		// The next read or write reveals this defect, unless a concurrent write creates the revision first.
		Entry("responses with a revision that does not exist yet", longerWorkload, map[string]wantFinding{
			"answer-revision-ahead": {verdict.Rewound, "a client had already seen revision"},
		}),
		Entry("local reads without a quorum", survivorSnapshot, map[string]wantFinding{
			"local-read-asks-others": {verdict.Helpless, "serializable"},
		}),
	}
}
