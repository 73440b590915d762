package offline

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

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
		db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bolt.Tx) error {
			for _, bucket := range append(c.buckets, "meta") {
				if _, err := tx.CreateBucket([]byte(bucket)); err != nil {
					return err
				}
			}
			return tx.Bucket([]byte("meta")).Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, c.index))
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
		_, err = Check(recoverytest.Context(t), testWorker(t, "serve"), recovery.DBCopy, path)
		if !errors.Is(err, c.want) || !recovery.ProvedBad(err) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
