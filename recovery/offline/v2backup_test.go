package offline

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// writeBuckets creates a database with a Raft index and some empty buckets.
func writeBuckets(t *testing.T, path string, index uint64, buckets ...string) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, bucket := range append(buckets, "meta") {
			if _, err := tx.CreateBucket([]byte(bucket)); err != nil {
				return err
			}
		}
		return tx.Bucket([]byte("meta")).Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, index))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestCheckTellsAV2BackupFromACorruptDatabase(t *testing.T) {
	for name, c := range map[string]struct {
		buckets []string
		index   uint64
		want    error
	}{
		"etcdctl 3.4":                     {index: 9, want: recovery.ErrV2Backup},
		"etcdutl 3.5":                     {[]string{"cluster", "members", "members_removed"}, 9, recovery.ErrV2Backup},
		"a member that has lost its keys": {[]string{"alarm", "cluster", "lease", "members"}, 9, recovery.ErrBadStructure},
		"a member that exited at startup": {[]string{"cluster", "members", "members_removed"}, 0, recovery.ErrBadStructure},
	} {
		path := filepath.Join(t.TempDir(), "db")
		writeBuckets(t, path, c.index, c.buckets...)
		_, err := Check(recoverytest.Context(t), testWorker(t, "serve"), recovery.DBCopy, path)
		if !errors.Is(err, c.want) || !recovery.ProvedBad(err) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// With --with-v3, etcdctl 3.4 removes the member list, and drops entries from the WAL without adjusting the database's Raft index.
func TestCheckAcceptsARenumberedWAL(t *testing.T) {
	member := filepath.Join(t.TempDir(), "member")
	path := filepath.Join(member, "snap", "db")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	writeBuckets(t, path, 3, "key")
	log, err := wal.Create(zap.NewNop(), filepath.Join(member, "wal"), nil)
	if err != nil {
		t.Fatal(err)
	}
	entry := &raftpb.Entry{Index: new(uint64(1)), Term: new(uint64(2))}
	err = log.Save(&raftpb.HardState{Term: entry.Term, Commit: entry.Index}, []*raftpb.Entry{entry})
	if err := errors.Join(err, log.Close()); err != nil {
		t.Fatal(err)
	}
	source, err := Check(recoverytest.Context(t), testWorker(t, "serve"), recovery.DBCopy, path)
	if err != nil || len(source.Corruption) > 0 || !strings.Contains(strings.Join(source.Warnings, " "), "--with-v3") {
		t.Errorf("got %v, the corruption %q and the warnings %q, want only a warning", err, source.Corruption, source.Warnings)
	}
}
