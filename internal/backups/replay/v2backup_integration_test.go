//go:build integration

package replay

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// v2BackupOf returns a directory like the one that `etcdctl backup` writes without --with-v3. Its WAL has the given entries.
func v2BackupOf(t *testing.T, l raftLog) string {
	t.Helper()
	dir := t.TempDir()
	check(t, os.MkdirAll(filepath.Dir(databaseIn(dir)), 0o700))
	check(t, os.Rename(stopped(t, 1, l, l.last()), filepath.Join(dir, "member/wal")))
	db, err := bolt.Open(databaseIn(dir), 0o600, nil)
	check(t, err)
	check(t, errors.Join(db.Update(func(tx *bolt.Tx) error {
		meta, err := tx.CreateBucket([]byte("meta"))
		if err != nil {
			return err
		}
		return meta.Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, l.last()))
	}), db.Close()))
	return dir
}

func TestV2Backup(t *testing.T) {
	t.Parallel()
	stripped := raftLog{}.elect(2).elect(3)
	l := soleVoter().put("a")
	backup := v2BackupOf(t, stripped)
	member := stopped(t, 1, l, l.last())
	for name, paths := range map[string][]string{
		"the directory":              {backup},
		"only its WAL":               {stopped(t, 1, stripped, stripped.last())},
		"its database and a member":  {databaseIn(backup), member},
		"its directory and a member": {backup, member},
	} {
		if _, err := replayed(t, Options{}, paths...); !errors.Is(err, recovery.ErrV2Backup) || !IsFailure(err) {
			t.Errorf("%s: got %v, want %v", name, err, recovery.ErrV2Backup)
		}
	}
	if _, err := replayed(t, Options{OptionalBackup: true}, backup); !errors.Is(err, recovery.ErrV2Backup) {
		t.Errorf("as the only source: got %v, want %v", err, recovery.ErrV2Backup)
	}
	result, err := replayed(t, Options{OptionalBackup: true}, backup, member)
	if err != nil || keysIn(t, result.File) != "a" {
		t.Errorf("as an optional backup: got %+v and %v, want the member's key", result, err)
	}
}
