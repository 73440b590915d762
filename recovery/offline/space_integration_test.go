//go:build integration

package offline

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Of 400 equal records, 100 stay live. The others are overwritten or deleted, then compacted, and then defragmented away.
func TestExtractMeasuresReclaimableSpace(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	client := server.Client
	expect := func(stage string, free, old float64) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "snapshot.db")
		recoverytest.SaveSnapshot(t, ctx, client, path)
		worker := testWorker(t, "serve")
		source, err := Check(ctx, worker, recovery.SavedSnapshot, path)
		recoverytest.Check(t, err)
		contents, err := Extract(ctx, worker, source, newExtraction(t.TempDir()))
		recoverytest.Check(t, err)
		isNear := func(bytes int64, want float64) bool {
			share := float64(bytes) / float64(source.SizeBytes)
			return want-0.1 < share && share < want+0.1
		}
		if !isNear(contents.FreeBytes, free) || !isNear(contents.OldRevisionBytes, old) {
			t.Errorf("%s: got %+v for %d bytes, want shares of about %.2f free and %.2f old", stage, contents, source.SizeBytes, free, old)
		}
	}
	for _, prefix := range []string{"kept", "kept", "kept", "deleted"} {
		var puts []clientv3.Op
		for i := range 100 {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, i), strings.Repeat("v", 10_000)))
		}
		_, err := client.Txn(ctx).Then(puts...).Commit()
		recoverytest.Check(t, err)
	}
	deleted, err := client.Delete(ctx, "deleted", clientv3.WithPrefix())
	recoverytest.Check(t, err)
	expect("written", 0, 0.75)
	_, err = client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	recoverytest.Check(t, err)
	expect("compacted", 0.75, 0)
	_, err = client.Defragment(ctx, client.Endpoints()[0])
	recoverytest.Check(t, err)
	expect("defragmented", 0, 0)
}
