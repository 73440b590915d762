//go:build integration

package offline

import (
	"errors"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/backups/spoil"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckClassifiesCorruption(t *testing.T) {
	checkCorruptions(t, storedBackups(t), corruptions())
}

func checkCorruptions(t *testing.T, b backupPair, cases []corruption) {
	ctx := recoverytest.Context(t)
	for _, mode := range []struct {
		name string
		kind recovery.Kind
		good string
		opts []CheckOption
		want func(corruption) error
	}{
		{"snapshot", recovery.SavedSnapshot, b.Snapshot, nil, func(d corruption) error { return d.snapshot }},
		{"snapshot, hash skipped", recovery.SavedSnapshot, b.Snapshot, []CheckOption{SkipHash()}, func(d corruption) error { return d.skipped }},
		{"in place, db", recovery.DBCopy, b.DB, []CheckOption{InPlace()}, func(d corruption) error { return d.database }},
		{"in place, snapshot", recovery.SavedSnapshot, b.Snapshot, []CheckOption{InPlace()}, func(d corruption) error { return d.snapshot }},
		{"db", recovery.DBCopy, b.DB, nil, func(d corruption) error { return d.database }},
	} {
		for _, corruption := range cases {
			t.Run(mode.name+"/"+corruption.variant, func(t *testing.T) {
				worker := testWorker(t, "serve")
				path := corruptCopy(t, mode.good, spoil.Of(corruption.variant))
				before := recoverytest.DigestOf(t, path)
				want := mode.want(corruption)
				source, err := Check(ctx, worker, mode.kind, path, mode.opts...)
				if want == nil && err != nil || !errors.Is(err, want) || recovery.ProvedBad(err) != (want != nil) {
					t.Errorf("got %v (proved bad: %t), want %v", err, recovery.ProvedBad(err), want)
				}
				if err == nil && source.RestorePoint != b.Live.Revision {
					t.Errorf("got restore point %d, want %d", source.RestorePoint, b.Live.Revision)
				}
				unverified := !strings.HasSuffix(mode.name, "snapshot")
				if err == nil && slices.Contains(source.Warnings, recovery.NoChecksum) != unverified {
					t.Errorf("got warnings %q, want NoChecksum = %t", source.Warnings, unverified)
				}
				var sourceErr *recovery.SourceError
				if want != nil && (!errors.As(err, &sourceErr) || sourceErr.Path != path) {
					t.Errorf("got %v, want a SourceError with the file's path", err)
				}
				if err != nil {
					t.Log(err)
				}
				if after := recoverytest.DigestOf(t, path); after != before {
					t.Error("Check modified the backup")
				}
				recoverytest.AssertEmpty(t, worker.Scratch)
			})
		}
	}
}

func TestCheckWarnsAboutCorruptMetaPage(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := storedBackups(t)
	const metaByte = 20 // offset of a byte that the first meta page's checksum covers
	flipBit(t, b.DB, metaByte)
	source, err := Check(ctx, testWorker(t, "serve"), recovery.DBCopy, b.DB)
	if err != nil || len(source.Warnings) != 2 || !strings.Contains(source.Warnings[0], "meta page 0") {
		t.Errorf("got %v and warnings %q, want one about the meta page and NoChecksum", err, source.Warnings)
	}
}

func TestWorkerPanicProvesCorruption(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := storedBackups(t)
	worker := testWorker(t, "panic")
	_, err := Check(ctx, worker, recovery.DBCopy, b.DB)
	var workerErr *recovery.WorkerError
	if !errors.Is(err, recovery.ErrBadStructure) || !errors.As(err, &workerErr) || len(workerErr.Last) == 0 {
		t.Errorf("got %v, want a WorkerError and ErrBadStructure", err)
	}
	t.Log(err)
	recoverytest.AssertEmpty(t, worker.Scratch)
}

// After an unfinished compaction, a server reports the scheduled compaction point, which can also raise its revision.
func TestCheckAccountsForScheduledCompaction(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := storedBackups(t)
	scheduled := b.Live.Revision + 5
	editMeta(t, b.DB, schema.ScheduledCompactKeyName, scheduled)
	worker := testWorker(t, "serve")
	source, err := Check(ctx, worker, recovery.DBCopy, b.DB)
	if err != nil {
		t.Fatal(err)
	}
	if source.RestorePoint != scheduled || source.Compacted != scheduled || source.Keys != int64(len(b.Live.Keyspace)) {
		t.Errorf("got %+v, want restore point and compaction revision %d", source, scheduled)
	}
}

// A copy taken while etcd was writing can be torn even though all its pages are valid.
func TestCheckObjectsToMissingRevision(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := storedBackups(t)
	worker := testWorker(t, "serve")
	warned := func() bool {
		source, err := Check(ctx, worker, recovery.DBCopy, b.DB, AllowInconsistent())
		if err != nil {
			t.Fatal(err)
		}
		isWarned := slices.ContainsFunc(source.Warnings, func(w string) bool { return strings.Contains(w, "is missing") })
		if _, err := Check(ctx, worker, recovery.DBCopy, b.DB); errors.Is(err, recovery.ErrInconsistent) != isWarned {
			t.Errorf("got %v without the override, and the warnings %q with it", err, source.Warnings)
		}
		return isWarned
	}
	drop := func(offset int) { // deletes the record that is offset revisions before the last
		db, err := bolt.Open(b.DB, 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bolt.Tx) error {
			return tx.Bucket(schema.Key.Name()).Delete(storedRevision(b.Live.Revision - int64(offset)))
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if warned() {
		t.Error("got a warning for an intact copy, want none")
	}
	drop(1) // the put before the last delete
	if !warned() {
		t.Error("got no warning for a missing revision, want one")
	}
	editMeta(t, b.DB, schema.FinishedCompactKeyName, b.Live.Revision-1)
	if warned() {
		t.Error("got a warning for a compacted revision, want none")
	}
}

func TestCheckWarnsAboutLearner(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := storedBackups(t)
	for _, isPromoted := range []bool{true, false} { // etcd 3.5.1 to 3.5.19 record a promotion only in the Raft configuration
		db, err := bolt.Open(b.DB, 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bolt.Tx) (err error) {
			if !isPromoted {
				err = tx.Bucket(schema.Meta.Name()).Put(schema.MetaConfStateName, []byte(`{"voters":[2]}`))
			}
			members := tx.Bucket(schema.Members.Name())
			id, _ := members.Cursor().First()
			return errors.Join(err, members.Put(slices.Clone(id), []byte(`{"id":1,"peerURLs":["http://a:2380"],"isLearner":true,"name":"m4"}`)))
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
		source, err := Check(ctx, testWorker(t, "serve"), recovery.DBCopy, b.DB)
		const want = "m4 was a learner, and a restore makes it a voting member"
		if err != nil || slices.Contains(source.Warnings, want) == isPromoted {
			t.Errorf("promoted %t: got %q, %v; want %q only for a learner", isPromoted, source.Warnings, err, want)
		}
	}
}

// storedRevision encodes a main revision, with sub revision 0, as etcd stores it in the database.
func storedRevision(rev int64) []byte {
	return mvcc.RevToBytes(mvcc.Revision{Main: rev}, mvcc.NewRevBytes())
}

// editMeta stores a revision under key in the "meta" bucket of the database at path.
func editMeta(t *testing.T, path string, key []byte, rev int64) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error { return tx.Bucket(schema.Meta.Name()).Put(key, storedRevision(rev)) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}
