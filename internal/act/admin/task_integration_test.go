//go:build integration

package admin

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestMain(m *testing.M) { loadtest.Main(m) }

func TestCompactLeavesHistoryToVerify(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	for range 2 * keptRevisions {
		if _, err := client.Put(t.Context(), "key", "value"); err != nil {
			t.Fatal(err)
		}
	}
	if err := Compact(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	oldest := m.Revision(t) - keptRevisions
	for revision, want := range map[int64]error{oldest: nil, oldest - 1: rpctypes.ErrCompacted} {
		if _, err := client.Get(t.Context(), "key", clientv3.WithRev(revision)); !errors.Is(err, want) {
			t.Errorf("read at revision %d: got %v, want %v", revision, err, want)
		}
	}
}
