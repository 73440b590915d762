//go:build integration

package collect

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func TestOriginInACompactedCluster(t *testing.T) {
	client := loadtest.StartMember(t).Dial(t)
	var revisions []int64
	for i, key := range []string{"a", "b", "b", "c", "a"} {
		put, err := client.Put(t.Context(), key, string(rune('0'+i)))
		check(t, err)
		revisions = append(revisions, put.Header.Revision)
	}
	before, after := revisions[1], revisions[3]
	keysBefore, keysAfter := keysAt(t, client, before), keysAt(t, client, after)
	_, err := client.Compact(t.Context(), revisions[2], clientv3.WithCompactPhysical())
	check(t, err)
	_, err = client.RoleAdd(t.Context(), "reader")
	check(t, err)
	reference := saveSnapshot(t, client)

	// Key a was written before the compaction and overwritten after the backup, so only a compacted record has its restored value.
	r, origin, err := originOfBumped(t, reference, keysAfter)
	check(t, err)
	var stored []ledger.KeyValue
	for kv, err := range r.Dir.Keyspace(artifacts.BackupName) {
		check(t, err)
		stored = append(stored, kv)
	}
	if origin.Revision != after || !slices.Equal(stored, keysAfter) {
		t.Errorf("got revision %d with keys %+v, want revision %d with keys %+v", origin.Revision, stored, after, keysAfter)
	}
	if auth := origin.OldAuth; auth == nil || len(auth.Roles) != 1 || auth.Roles[0].Name != "reader" {
		t.Errorf("got the old cluster's users and roles %+v, want the role reader", auth)
	}
	if _, _, err := originOfBumped(t, reference, keysBefore); !errors.Is(err, errOriginCompacted) {
		t.Errorf("backup from before the compaction: got %v, want %v", err, errOriginCompacted)
	}
}

// originOfBumped calls Origin for a member that was restored with a revision bump and has the given keys.
func originOfBumped(t *testing.T, reference recovery.Source, keys []ledger.KeyValue) (Reader, evidence.Origin, error) {
	t.Helper()
	r := Reader{Dir: artifacts.Folder(t.TempDir()), TempDir: t.TempDir(), Worker: testWorker(t), DigestKey: digestKey()}
	for _, name := range []string{"m1", artifacts.BackupName} {
		_, path := r.dataFiles(name)
		check(t, os.MkdirAll(filepath.Dir(path), 0o700))
	}
	_, path := r.dataFiles("m1")
	check(t, writeIf(path, func(yield func(ledger.KeyValue, error) bool) {
		for _, kv := range keys {
			if !yield(kv, nil) {
				return
			}
		}
	}, func(ledger.KeyValue) bool { return true }))
	members := []evidence.Member{{Name: "m1", ReadAt: 1000, Extent: evidence.KeysOnly}}
	old, err := r.ExtractOld(t.Context(), reference)
	check(t, err)
	defer func() { check(t, old.Close()) }()
	record := &evidence.Restoration{BumpedTo: 1000, Compacted: 1000, Started: true}
	origin, _, err := r.Origin(old, RestoredCluster{Members: members, Restoration: record, End: 1000})
	return r, origin, err
}

func keysAt(t *testing.T, client *clientv3.Client, revision int64) (keys []ledger.KeyValue) {
	t.Helper()
	resp, err := client.Get(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(revision))
	check(t, err)
	for _, kv := range resp.Kvs {
		keys = append(keys, ledger.KeyValueOf(kv, ledger.Digester(digestKey())(kv.Value)))
	}
	return keys
}

func saveSnapshot(t *testing.T, client *clientv3.Client) recovery.Source {
	t.Helper()
	stream, err := client.Snapshot(t.Context())
	check(t, err)
	data, err := io.ReadAll(stream)
	path := filepath.Join(t.TempDir(), "snapshot.db")
	check(t, errors.Join(err, stream.Close(), os.WriteFile(path, data, 0o600)))
	source, err := offline.Check(t.Context(), testWorker(t), recovery.SavedSnapshot, path)
	check(t, err)
	return source
}

func testWorker(t *testing.T) offline.Worker {
	t.Helper()
	path, err := os.Executable()
	check(t, err)
	return offline.Worker{Path: path, Env: []string{workerEnv + "=1"}}
}
