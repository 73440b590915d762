//go:build integration

package offline

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The backup has more live keys than a sorter holds in memory, so every sort spills to disk.
func TestLargeBackupMatchesServer(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	client := server.Client
	lease, err := client.Grant(ctx, 3600)
	recoverytest.Check(t, err)
	const transactions, putsEach = 220, 100
	for txn := range transactions {
		var puts []clientv3.Op
		for i := range putsEach {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("/%02d/%03d", i, txn), fmt.Sprint(txn*i), clientv3.WithLease(lease.ID)))
		}
		_, err := client.Txn(ctx).Then(puts...).Commit()
		recoverytest.Check(t, err)
	}
	deleted, err := client.Delete(ctx, "/07/", clientv3.WithPrefix())
	recoverytest.Check(t, err)
	_, err = client.Compact(ctx, deleted.Header.Revision-2, clientv3.WithCompactPhysical())
	recoverytest.Check(t, err)
	dir := t.TempDir()
	snapshot := filepath.Join(dir, "snapshot")
	recoverytest.SaveSnapshot(t, ctx, client, snapshot)
	hash, err := client.HashKV(ctx, client.Endpoints()[0], 0)
	recoverytest.Check(t, err)
	all, err := client.Get(ctx, "/", clientv3.WithPrefix())
	recoverytest.Check(t, err)
	var want []ledger.KeyValue
	for _, kv := range all.Kvs {
		want = append(want, ledger.KeyValueOf(kv, ledger.Digest(recoverytest.DigestKey(), kv.Value)))
	}

	worker := testWorker(t, "serve")
	source, err := Check(ctx, worker, recovery.SavedSnapshot, snapshot)
	recoverytest.Check(t, err)
	file := func(name string) string { return filepath.Join(dir, name+ledgerfile.CompressedSuffix) }
	contents, err := Extract(ctx, worker, source, Extraction{
		DigestKey:  recoverytest.DigestKey(),
		History:    file("history"),
		Keyspace:   file("keyspace"),
		Leases:     file("leases"),
		PageStarts: file("pages"),
		State:      filepath.Join(dir, "state"),
	})
	recoverytest.Check(t, err)
	if contents.HashKV != hash.Hash {
		t.Errorf("got HashKV %d, want %d", contents.HashKV, hash.Hash)
	}
	assertSameLines(t, collect(t, ledgerfile.Read[ledger.KeyValue](file("keyspace"))), want)
	if leases := collect(t, ledgerfile.Read[ledger.Lease](file("leases"))); len(leases) != 1 || len(leases[0].Keys) != len(want) {
		t.Errorf("got %d leases, want one with %d keys", len(leases), len(want))
	}
	if starts := collect(t, ledgerfile.Read[ledger.KeyValue](file("pages"))); len(starts) != 1 {
		t.Errorf("got page starts %+v, want one", starts)
	}

	// After an interrupted compaction, the keys are counted by sorting the records.
	recoverytest.Check(t, os.Truncate(snapshot, source.SizeBytes-sha256.Size))
	editMeta(t, snapshot, schema.ScheduledCompactKeyName, deleted.Header.Revision)
	for _, opts := range [][]CheckOption{nil, {InPlace()}} {
		if source, err := Check(ctx, worker, recovery.DBCopy, snapshot, opts...); err != nil || source.Keys != int64(len(want)) {
			t.Errorf("got %d keys, %v; want %d", source.Keys, err, len(want))
		}
	}
	recoverytest.AssertEmpty(t, worker.Scratch)
}
