//go:build integration

package collect

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestClosestBackupOfAClusterThatStartedEmpty(t *testing.T) {
	member := loadtest.StartMember(t)
	put, err := member.Dial(t).Put(t.Context(), "canary", "")
	check(t, err)
	started := harness.Started{Seat: harness.Seat{Name: "m1"}, Endpoint: harness.Endpoint{Client: member.URL()}}
	m := harness.Attach(harness.AnyCluster, []harness.Started{started}, harness.Access{}).Members()[0]
	r := Reader{TempDir: t.TempDir(), DigestKey: digestKey()}
	backups := []recovery.Source{{RestorePoint: 900}, {RestorePoint: 800}}
	best, err := r.closestBackup(t.Context(), backups, m, Compaction{To: put.Header.Revision, First: put.Header.Revision})
	if err != nil || best.RestorePoint != 900 {
		t.Errorf("closestBackup() = %+v, %v, want the first backup", best, err)
	}
}
