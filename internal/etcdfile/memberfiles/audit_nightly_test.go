//go:build integration && nightly

package memberfiles

import (
	"testing"
)

// A live etcd's pages differ from run to run.
func TestAuditOfLiveFiles(t *testing.T) {
	for name, c := range auditCases() {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			recordMember(t, dir, c.workload)
			c.run(t, dir)
		})
	}
}
