package memberfiles

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, dataDir string, examine Examiner) *Files {
	t.Helper()
	files, err := Read(At(dataDir, ""), examine)
	check(t, err)
	t.Cleanup(files.Close)
	return files
}

// newDataDir returns a data directory whose WAL has the entries first to 20 and a Raft snapshot at index 10, but no snapshot file.
func newDataDir(t *testing.T, first uint64) string {
	t.Helper()
	etcdwal.SegmentSizeBytes = 1 << 16
	dir := t.TempDir()
	check(t, os.MkdirAll(At(dir, "").SnapDir, 0o700))
	log, err := etcdwal.Create(zap.NewNop(), At(dir, "").WALDir, []byte("\x08\x01\x10\x07"))
	check(t, err)
	log.SetUnsafeNoFsync()
	term := new(uint64(2))
	for index := min(first, 10); index <= 20; index++ {
		if index >= first {
			check(t, log.Save(&raftpb.HardState{Term: term, Commit: &index}, []*raftpb.Entry{{Index: &index, Term: term}}))
		}
		if index == 10 {
			check(t, log.SaveSnapshot(&walpb.Snapshot{Index: &index, Term: term, ConfState: &raftpb.ConfState{Voters: []uint64{1}}}))
		}
	}
	check(t, log.Close())
	return dir
}

func writeEmptyDatabase(t *testing.T, path string) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	check(t, err)
	check(t, db.Update(func(tx *bolt.Tx) error {
		_, keyErr := tx.CreateBucket([]byte("key"))
		_, metaErr := tx.CreateBucket([]byte("meta"))
		return errors.Join(keyErr, metaErr)
	}))
	check(t, db.Close())
}

// The seeded test of the replay command compares these answers with a real etcd.
func TestWouldStart(t *testing.T) {
	type databases = map[string]Database
	at := func(index uint64, version string) Database {
		return Database{RaftIndex: index, ClusterVersion: version}
	}
	for name, c := range map[string]struct {
		first     uint64
		databases databases
		starts    Answer
	}{
		"intact":                      {1, databases{"db": at(15, "3.7.0")}, Yes},
		"a database before the snap":  {1, databases{"db": at(5, "3.7.0")}, No},
		"3.5 without a snapshot file": {1, databases{"db": at(5, "3.5.0")}, Yes},
		"a database after the WAL":    {1, databases{"db": at(30, "3.7.0")}, Yes},
		"no valid meta page":          {1, databases{"db": {Err: recovery.ErrNotBolt}}, No},
		"a corrupt record":            {1, databases{"db": {Err: recovery.ErrBadStructure}}, Unknown},
		"an inconsistent database":    {1, databases{"db": {Err: recovery.ErrInconsistent}}, Unknown},
		"an unreadable database":      {11, databases{"db": {Err: recovery.ErrUnreadable}}, Unknown},
		"a gap":                       {11, databases{"db": at(5, "3.7.0")}, No},
		"a received database": {
			11, databases{"db": at(5, "3.7.0"), "000000000000000a.snap.db": at(10, "3.7.0")}, Yes,
		},
	} {
		dir := newDataDir(t, c.first)
		for file := range c.databases {
			writeEmptyDatabase(t, filepath.Join(At(dir, "").SnapDir, file))
		}
		files := read(t, dir, func(path string) (recovery.Source, error) {
			d := c.databases[filepath.Base(path)]
			return d.Source, d.Err
		})
		if starts, reason := files.WouldStart(); starts != c.starts {
			t.Errorf("%s: got %v (%s), want %v", name, starts, reason, c.starts)
		}
	}
}

func TestLocateFindsTheDatabaseOfEachWAL(t *testing.T) {
	dir := newDataDir(t, 1)
	want := At(dir, "")
	expect := func(given string) {
		t.Helper()
		if got, ok := Locate(given); !ok || got != want {
			t.Errorf("%s: got %+v, want %+v", given, got, want)
		}
	}
	for _, given := range []string{dir, filepath.Join(dir, "member"), want.WALDir} {
		expect(given)
	}
	check(t, os.Rename(want.WALDir, filepath.Join(dir, "wal")))
	want.WALDir = filepath.Join(dir, "wal")
	expect(dir)
}
