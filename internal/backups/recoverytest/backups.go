package recoverytest

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Fill writes a varied history: puts, overwrites, deletes, transactions, leases, unusual keys and a compaction.
func Fill(t *testing.T, ctx context.Context, client *clientv3.Client, keys int) {
	t.Helper()
	lease, err := client.Grant(ctx, 3600)
	Check(t, err)
	value := strings.Repeat("v", 300)
	for i := range keys {
		key := fmt.Sprintf("key/%05d", i)
		switch {
		case i%7 == 3:
			_, err = client.Put(ctx, key, value, clientv3.WithLease(lease.ID))
		case i%11 == 5:
			_, err = client.Txn(ctx).Then(clientv3.OpPut(key+"/a", value+key), clientv3.OpPut(key+"/b", value),
				clientv3.OpDelete(fmt.Sprintf("key/%05d", i-1))).Commit()
		case i%5 == 4:
			_, err = client.Delete(ctx, fmt.Sprintf("key/%05d", i-3))
		default:
			_, err = client.Put(ctx, key, value+key)
		}
		Check(t, err)
		if i == keys/3 {
			got, err := client.Get(ctx, "x")
			Check(t, err)
			_, err = client.Compact(ctx, got.Header.Revision, clientv3.WithCompactPhysical())
			Check(t, err)
		}
	}
	for _, key := range []string{"\xff\x00binary", `\x41`, " space", "ключ"} {
		_, err = client.Put(ctx, key, "")
		Check(t, err)
	}
	_, err = client.Put(ctx, "key/00000", "again")
	Check(t, err)
	_, err = client.Delete(ctx, "key/00001") // make the last record a tombstone
	Check(t, err)
}

// View is a server's keyspace and history, as read through its API.
type View struct {
	Revision  int64
	Compacted int64
	Hash      *clientv3.HashKVResponse
	History   []ledger.Record
	Keyspace  []ledger.KeyValue
}

// DigestKey returns the key for value digests in tests.
func DigestKey() []byte { return []byte("a key of the test") }

// SaveSnapshot saves a snapshot of the server to path.
func SaveSnapshot(t *testing.T, ctx context.Context, client *clientv3.Client, path string) {
	t.Helper()
	response, err := client.SnapshotWithVersion(ctx)
	Check(t, err)
	defer func() { _ = response.Snapshot.Close() }() // closing a reader cannot lose data
	data, err := io.ReadAll(response.Snapshot)
	Check(t, err)
	Check(t, os.WriteFile(path, data, 0o600))
}

// ReadView reads a server's keys, hash and uncompacted history through its API.
func ReadView(t *testing.T, ctx context.Context, client *clientv3.Client) View {
	t.Helper()
	got, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithSerializable())
	Check(t, err)
	hash, err := client.HashKV(ctx, client.Endpoints()[0], 0)
	Check(t, err)
	view := View{Revision: got.Header.Revision, Compacted: max(hash.CompactRevision, 0), Hash: hash}
	digest := ledger.Digester(DigestKey())
	for _, kv := range got.Kvs {
		view.Keyspace = append(view.Keyspace, ledger.KeyValue{
			Key:     ledger.Key(kv.Key),
			Digest:  digest(kv.Value),
			Create:  kv.CreateRevision,
			Mod:     kv.ModRevision,
			Version: kv.Version,
			Lease:   kv.Lease,
		})
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	last := ledger.Record{}
	for batch := range client.Watch(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(view.Compacted+1)) {
		Check(t, batch.Err())
		for _, event := range batch.Events {
			record := ledger.Record{Rev: event.Kv.ModRevision, Key: ledger.Key(event.Kv.Key)}
			if record.Rev == last.Rev {
				record.Sub = last.Sub + 1
			}
			record.Delete = event.Type == clientv3.EventTypeDelete
			if !record.Delete {
				record.Digest = digest(event.Kv.Value)
				record.Create = event.Kv.CreateRevision
				record.Mod = event.Kv.ModRevision
				record.Version = event.Kv.Version
				record.Lease = event.Kv.Lease
			}
			view.History = append(view.History, record)
			last = record
		}
		if last.Rev >= view.Revision {
			return view
		}
	}
	t.Fatal("the watch ended before the last revision: ", ctx.Err())
	return view
}
