//go:build integration

package offline

import (
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckDescribesLeasedKeys(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	put := func(ttl int64, value string, keys ...string) {
		t.Helper()
		lease, err := server.Client.Grant(ctx, ttl)
		must(lease, err)
		for _, key := range keys {
			must(server.Client.Put(ctx, key, value, clientv3.WithLease(lease.ID)))
		}
	}
	put(600, "v", "f", "b", "d", "c", "e", "/registry/service")
	put(900, "v", "g")
	put(7200, "v", "a-deleted", "a-detached")
	put(3600, "k8s\x00event", "/registry/events/default/a")
	put(3600, `{"kind":"Event","apiVersion":"v1"}`, "/registry/events/default/b")
	must(server.Client.Delete(ctx, "a-deleted"))
	must(server.Client.Put(ctx, "a-detached", "v"))
	path := filepath.Join(t.TempDir(), "snapshot")
	recoverytest.SaveSnapshot(t, ctx, server.Client, path)

	source, err := Check(ctx, testWorker(t, "serve"), recovery.SavedSnapshot, path)
	want := []ledger.Key{"/registry/service", "b", "c", "d", "e"}
	if err != nil || source.LeasedKeys != 7 || source.LongestTTL != 900 || !slices.Equal(source.LeasedExamples, want) {
		t.Errorf("got %d keys %q with TTL %d (%v), want 7 keys %q with TTL 900",
			source.LeasedKeys, source.LeasedExamples, source.LongestTTL, err, want)
	}
}
