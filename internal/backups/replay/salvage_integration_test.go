//go:build integration

package replay

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// aged returns the part of a log that the WAL no longer has. The key oldN is from revision N+2, and revision 31 has been compacted.
func aged() raftLog { return soleVoter().large("old", 30).compact(31) }

// firstLeaf returns the revisions in the first leaf of a database that starts with large keys.
func firstLeaf() []holes.Range { return []holes.Range{{From: 2, To: 4}} }

// purged returns a data directory with the database after one log, and with a WAL that has the entries of another after those of aged.
func purged(t *testing.T, applied, logged raftLog) string {
	t.Helper()
	return withDatabase(t, stopped(t, 1, logged[aged().last():], logged.last()), storedBackupOf(t, applied))
}

// zeroLeaves zeroes every page that has the record of a revision.
func zeroLeaves(t *testing.T, dir string, revision int64) string {
	t.Helper()
	content, err := os.ReadFile(databaseIn(dir))
	check(t, err)
	file, err := dbpages.Parse(bytes.Clone(content))
	check(t, err)
	for leaf := range file.Leaves() {
		if leaf.First.Main <= revision && revision <= leaf.Last.Main {
			clear(content[int(leaf.Page)*file.PageSize:][:file.PageSize])
		}
	}
	check(t, os.WriteFile(databaseIn(dir), content, 0o600))
	return dir
}

func zeroMetaPages(t *testing.T, dir string) string {
	t.Helper()
	content, err := os.ReadFile(databaseIn(dir))
	check(t, err)
	clear(content[:2*etcdtest.PageBytes])
	check(t, os.WriteFile(databaseIn(dir), content, 0o600))
	return dir
}

// editDatabase changes a member's database. Unlike useDatabase, it uses the type of freelist that allocates the same pages in every run.
func editDatabase(t *testing.T, dir string, edit func(*bolt.Tx) error) {
	t.Helper()
	db, err := bolt.Open(databaseIn(dir), 0o600, &bolt.Options{NoSync: true, NoFreelistSync: true, FreelistType: bolt.FreelistArrayType})
	check(t, err)
	check(t, errors.Join(db.Update(edit), db.Close()))
}

// claimIndex makes a database claim entries that it has not applied, as a lost write of its last leaf does.
func claimIndex(t *testing.T, dir string, index uint64) string {
	t.Helper()
	editDatabase(t, dir, func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("meta")).Put([]byte("consistent_index"), number(index))
	})
	return dir
}

func wantInFull(t *testing.T, l raftLog, result Result, err error) {
	t.Helper()
	if err != nil || !result.Salvaged || !result.Complete {
		t.Fatalf("got %+v and %v, want a complete result from the pages", result, err)
	}
	want, err := replayed(t, Options{}, stopped(t, 1, l, l.last()))
	check(t, err)
	if got := keysIn(t, result.File); got != keysIn(t, want.File) || result.Revision != want.Revision {
		t.Errorf("got the keys %s at revision %d, want revision %d", got, result.Revision, want.Revision)
	}
}

func TestPagesAreUsedUnlessABackupReachesAsFar(t *testing.T) {
	t.Parallel()
	l := aged().large("new", 10)
	dir := zeroMetaPages(t, purged(t, l, l))
	result, err := replayed(t, Options{}, dir)
	wantInFull(t, l, result, err)
	result, err = replayed(t, Options{}, databaseIn(dir), dir+"/member/wal")
	wantInFull(t, l, result, err)
	backup := storedBackupOf(t, aged().large("new", 1))
	if result, err := replayed(t, Options{OptionalBackup: true}, backup, dir); err != nil || result.Base != backup {
		t.Errorf("got %+v and %v, want the backup as the base", result, err)
	}
	if _, err := replayed(t, Options{Ignore: []string{databaseIn(dir)}}, dir); !errors.Is(err, ErrGap) {
		t.Errorf("got %v with the database ignored, want a gap", err)
	}
}

func TestCorruptFilesFillEachOthersHoles(t *testing.T) {
	t.Parallel()
	l := aged().large("new", 10)
	result, err := replayed(t, Options{}, zeroLeaves(t, purged(t, l, l), 2), zeroLeaves(t, purged(t, l, l), 20))
	wantInFull(t, l, result, err)
}

func TestHolesNeedTheFlagAndStayVisible(t *testing.T) {
	t.Parallel()
	l := aged().large("new", 5).swap("old1", 3, "updated").swap("old1", 37, "again").large("last", 5)
	dir := zeroLeaves(t, purged(t, l, l), 2)
	o := Options{StateDir: t.TempDir()}
	refusal, err := replayed(t, o, dir)
	if !errors.Is(err, ErrHoles) || len(refusal.Remedies) != 1 || !strings.Contains(refusal.Remedies[0].Command, "--allow-missing-keys") {
		t.Fatalf("got %+v and %v, want a command with the flag", refusal, err)
	}
	result := follow(t, o, refusal.Remedies[0])
	if result.Complete || result.Revision != 43 || !slices.Equal(result.MissingRevisions, firstLeaf()) {
		t.Fatalf("got %+v, want revision 43 and a hole at the start", result)
	}
	keys := strings.Fields(keysIn(t, result.File))
	for i := range int64(30) {
		if isLost := i+2 <= result.MissingRevisions[0].To && i != 1; slices.Contains(keys, fmt.Sprint("old", i)) == isLost {
			t.Errorf("old%d: got the keys %v for the holes %v", i, keys, result.MissingRevisions)
		}
	}
	later := l.put("later")
	o.AllowMissingKeys = true
	again, err := replayed(t, o, result.File, stopped(t, 1, later[aged().last():], later.last()))
	if err != nil || again.Complete || !slices.Equal(again.MissingRevisions, result.MissingRevisions) {
		t.Errorf("got %+v and %v from the result, want %s", again, err, holes.Describe(result.MissingRevisions))
	}
}

// The cluster has rejected the creation of an existing key. Without that key, the replay would accept it.
func TestRequestForALostKeyIsNeverGuessed(t *testing.T) {
	t.Parallel()
	applied := aged().large("new", 5)
	l := applied.swap("old0", 0, "rejected").put("last")
	o := Options{AllowMissingKeys: true}
	result, err := replayed(t, o, zeroLeaves(t, purged(t, applied, l), 2))
	if err != nil || result.InDoubt != 2 || strings.Contains(keysIn(t, result.File), "old0") {
		t.Errorf("got %+v and %v, want the last two entries left out", result, err)
	}
	if _, err := replayed(t, o, zeroLeaves(t, purged(t, l, l), 2)); !errors.Is(err, salvage.ErrUnproven) {
		t.Errorf("got %v although the pages show a different revision", err)
	}
}

func TestEtcdThatHasRunOnACorruptFileIsNoticed(t *testing.T) {
	t.Parallel()
	start := aged().large("new", 3).put("same").put("other")
	l := start.put("same").large("last", 3)
	skipped := start.with(0, nil).large("last", 3) // the database has lost the second put of the same value
	if _, err := replayed(t, Options{}, zeroMetaPages(t, purged(t, skipped, l))); !errors.Is(err, salvage.ErrUnproven) {
		t.Errorf("got %v, want no proof", err)
	}
}

func TestDatabaseThatLacksItsLastWrites(t *testing.T) {
	t.Parallel()
	applied := aged().put("same").large("new", 5)
	for name, claimed := range map[string]raftLog{
		"a transaction":    applied.swap("old5", 7, "updated"),
		"a repeated value": applied.putInTxn("same", "value of same"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := claimed.put("a").swap("a", 39, "lost unless the revisions are right")
			dir := claimIndex(t, purged(t, applied, l), claimed.last())
			result, err := replayed(t, Options{}, dir)
			wantInFull(t, l, result, err)
			if result, err := replayed(t, Options{Force: true}, dir); err != nil || result.Salvaged || result.Complete {
				t.Errorf("got %+v and %v with Force, want the database as it is, and a doubt", result, err)
			}
		})
	}
}

// The page with the Raft index is older than the records, so etcd would apply the last write twice.
func TestDatabaseThatIsAheadOfItsIndex(t *testing.T) {
	t.Parallel()
	updates := aged().swap("old1", 3, "updated").swap("old2", 4, "updated").swap("old3", 5, "updated")
	for name, claimed := range map[string]raftLog{
		"a new value":           updates,
		"a repeated value":      updates.putInTxn("last", "value"),
		"after failed requests": updates.swap("old4", 0, "rejected").swap("old5", 0, "rejected"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := claimed.putInTxn("last", "value")
			dir := claimIndex(t, purged(t, l, l), claimed.last())
			result, err := replayed(t, Options{}, dir)
			wantInFull(t, l, result, err)
		})
	}
}

// The database claims to be ahead of a WAL that has lost its end.
func TestDatabaseThatLacksWritesOfAShorterWAL(t *testing.T) {
	t.Parallel()
	applied := aged().large("new", 5)
	logged := applied.swap("old5", 7, "updated").swap("old6", 8, "updated")
	whole := logged.swap("old5", 37, "again").request(deleteRequest("new1", ""))
	result, err := replayed(t, Options{}, claimIndex(t, purged(t, applied, logged), whole.last()))
	if err != nil || !result.Salvaged || result.Revision != 38 || result.Complete {
		t.Errorf("got %+v and %v, want revision 38 from the pages and the WAL, and a doubt", result, err)
	}
	result, err = replayed(t, Options{}, purged(t, whole, logged))
	if err != nil || result.Salvaged || result.Revision != 40 {
		t.Errorf("got %+v and %v for an intact database, want it as it is at revision 40", result, err)
	}
}

// Only free pages have the oldest keys. The entries that the WAL has lost may have deleted them.
func TestLossThatNoWALProvesIsAWarning(t *testing.T) {
	t.Parallel()
	logged := aged().large("new", 5)
	dir := purged(t, logged.large("last", 3).compact(39), logged)
	editDatabase(t, dir, func(tx *bolt.Tx) (err error) {
		records := tx.Bucket([]byte("key")).Cursor()
		for key, _ := records.First(); revisionOf(key) <= 25 && err == nil; key, _ = records.First() {
			err = records.Delete()
		}
		return err
	})
	content := contentOf(t, databaseIn(dir))
	file, err := dbpages.Parse(bytes.Clone(content))
	check(t, err)
	for _, d := range file.Directories() {
		if d.Page != file.Current().Page { // an earlier transaction would prove the loss
			clear(content[int(d.Page)*file.PageSize:][:file.PageSize])
		}
	}
	check(t, os.WriteFile(databaseIn(dir), content, 0o600))
	result, err := replayed(t, Options{}, dir)
	isWarned := strings.Contains(strings.Join(result.Warnings, "\n"), "may have lost keys")
	if err != nil || result.Salvaged || result.Complete || result.Revision != 39 || !isWarned {
		t.Errorf("got %+v and %v, want the database as it is, a doubt, and a warning", result, err)
	}
}

// A compaction has removed a tombstone, but the write that removed the key's record is lost.
func TestDeletedKeyDoesNotComeBack(t *testing.T) {
	t.Parallel()
	start := aged().large("new", 3)
	l := start.request(deleteRequest("old5", "")).large("last", 3).compact(37)
	withKey := start.request(deleteRequest("old6", "")).large("last", 3).compact(37)
	for _, dir := range []string{purged(t, withKey, l), zeroMetaPages(t, purged(t, withKey, l))} {
		if _, err := replayed(t, Options{AllowMissingKeys: true}, dir); !errors.Is(err, salvage.ErrUnproven) {
			t.Errorf("got %v, want no proof", err)
		}
	}
}

func TestRejectedRequestsAreNoObjection(t *testing.T) {
	t.Parallel()
	withoutLease := &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("old7"), Value: []byte("rejected"), Lease: 1}}
	l := aged().swap("old5", 6, "conflict").large("new", 3).compact(33).swap("old6", 0, "exists")
	l = l.request(withoutLease, deleteRequest("x", "y"))
	result, err := replayed(t, Options{}, purged(t, l, l))
	if err != nil || result.Salvaged || !result.Complete || result.BaseRevision != 34 {
		t.Errorf("got %+v and %v, want a complete result from the database as it is", result, err)
	}
}

// etcd has started on a tree with hardly any keys, and now stores them in the page that lists the buckets.
func TestTinyDatabaseIsAuditedToo(t *testing.T) {
	t.Parallel()
	l := aged().swap("lost", 0, "value").compact(32).put("last")
	hollow := aged().request(deleteRequest("old", "ole")).compact(32).put("last")
	dir := purged(t, hollow, l)
	editDatabase(t, dir, func(tx *bolt.Tx) error {
		last, value := tx.Bucket([]byte("key")).Cursor().Last()
		kept := []dbpages.Pair{{Key: bytes.Clone(last), Value: bytes.Clone(value)}}
		return errors.Join(tx.DeleteBucket([]byte("key")), putAll(tx, "key", kept))
	})
	if result, err := replayed(t, Options{}, dir); !errors.Is(err, recovery.ErrInconsistent) {
		t.Errorf("got %+v and %v, want an objection", result, err)
	}
}

// Without a compaction, a hole may hide a tombstone, unless no key is older than the hole.
func TestHoleInAClusterThatNeverCompacts(t *testing.T) {
	t.Parallel()
	l := soleVoter().large("old", 15).request(deleteRequest("old7", "")).large("more", 15).large("new", 5)
	o := Options{AllowMissingKeys: true}
	result, err := replayed(t, o, zeroLeaves(t, purged(t, l, l), 2))
	if err != nil || !slices.Equal(result.MissingRevisions, firstLeaf()) || result.Revision != 37 ||
		strings.Contains(keysIn(t, result.File), "old7") {
		t.Errorf("got %+v and %v, want all but the first keys", result, err)
	}
	if _, err := replayed(t, o, zeroLeaves(t, purged(t, l, l), 17)); !errors.Is(err, salvage.ErrUnproven) {
		t.Errorf("got %v without the tombstone's page, want no proof", err)
	}
}

// A creation has failed because the key existed, and the key's lease has been revoked since.
func TestExpiredKeyIsNoObjection(t *testing.T) {
	t.Parallel()
	grant := &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 5, TTL: 600}}
	lock := &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("lock"), Lease: 5}}
	locked := aged().request(grant, lock)
	l := locked.swap("lock", 0, "taken").request(&pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 5}}).large("new", 3)
	for _, start := range []uint64{aged().last(), locked.last()} {
		result, err := replayed(t, Options{}, withDatabase(t, stopped(t, 1, l[start:], l.last()), storedBackupOf(t, l)))
		if err != nil || result.Salvaged || !result.Complete {
			t.Errorf("WAL after %d: got %+v and %v, want a complete result from the database as it is", start, result, err)
		}
	}
}

// loseMiddleOf overwrites a part of a value wherever the database has it, as a lost write of one of its pages does.
func loseMiddleOf(t *testing.T, dir, value string) string {
	t.Helper()
	content, err := os.ReadFile(databaseIn(dir))
	check(t, err)
	torn := value[:len(value)/3] + strings.Repeat("?", len(value)/3) + value[len(value)/3*2:]
	check(t, os.WriteFile(databaseIn(dir), bytes.ReplaceAll(content, []byte(value), []byte(torn)), 0o600))
	return dir
}

func TestTornValueIsRecoveredFromTheWAL(t *testing.T) {
	t.Parallel()
	value := strings.Repeat("0123456789", 1200)
	start := aged().large("old", 3)
	for name, written := range map[string]raftLog{"created": start.swap("large", 0, value), "updated": start.swap("old5", 7, value)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := written.large("new", 3)
			result, err := replayed(t, Options{}, loseMiddleOf(t, purged(t, l, l), value))
			wantInFull(t, l, result, err)
			if !bytes.Contains(contentOf(t, result.File), []byte(value)) {
				t.Error("the result lacks the value")
			}
		})
	}
}

// At every start, an application tries to create its keys, of which one has a random value.
func TestRepeatedCreationIsNoTornValue(t *testing.T) {
	t.Parallel()
	create := func(l raftLog, random string) raftLog {
		return l.swap("first", 0, "constant").swap("identity", 0, strings.Repeat(random, 2000)).swap("last", 0, "constant")
	}
	created := create(aged(), "a")
	l := create(created, "b")
	result, err := replayed(t, Options{}, withDatabase(t, stopped(t, 1, l[created.last():], l.last()), storedBackupOf(t, l)))
	if err != nil || result.Salvaged || !result.Complete {
		t.Errorf("got %+v and %v, want a complete result from the database as it is", result, err)
	}
}

// large puts keys of which only a few fit into a page.
func (l raftLog) large(prefix string, count int) raftLog {
	for i := range count {
		l = l.request(putRequest(fmt.Sprint(prefix, i), fmt.Sprint(l.last(), strings.Repeat("v", 900))))
	}
	return l
}

func (l raftLog) compact(revision int64) raftLog {
	return l.request(compaction(revision))
}

// swap puts a key if it was last written at a revision.
func (l raftLog) swap(key string, revision int64, value string) raftLog {
	return l.request(&pb.InternalRaftRequest{Txn: &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: []byte(key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: putRequest(key, value).GetPut()}}},
	}})
}

// putInTxn puts a key in a transaction without a condition.
func (l raftLog) putInTxn(key, value string) raftLog {
	return l.request(&pb.InternalRaftRequest{Txn: &pb.TxnRequest{
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: putRequest(key, value).GetPut()}}},
	}})
}
