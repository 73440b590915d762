//go:build integration

package replay

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// A restore with the old token gives the members their old IDs, and the new log soon reaches the backup's index in the same term.
func TestWALFromAfterARestoreWithTheSameIDs(t *testing.T) {
	t.Parallel()
	old := newLog().put("a", "b", "c")
	restored := newLog().put("d", "e", "f", "g")
	if at := old.last() - 1; restored[at].GetTerm() != old[at].GetTerm() {
		t.Fatal("the terms at the backup's index must match")
	}
	dir := newWAL(t, 1, 7).save(restored[:3], 3).snapshot(3, 1).save(restored[3:], restored.last()).stop()
	if _, err := replayed(t, Options{}, backupOf(t, old), dir); !errors.Is(err, ErrForeign) {
		t.Errorf("got %v, want %v", err, ErrForeign)
	}
}

func TestLeftoverFilesAreIgnored(t *testing.T) {
	t.Parallel()
	l := newLog().put("a")
	dir := stopped(t, 1, l, l.last())
	other := newLog().put("a", "discarded")
	content, err := os.ReadFile(filepath.Join(stopped(t, 1, other, other.last()), firstFile))
	check(t, err)
	for _, name := range []string{"1.tmp", firstFile + ".broken", "0000000000000001-0000000000000006.wal.tmp"} {
		check(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	result, err := replayed(t, Options{}, dir)
	check(t, err)
	if got := keysIn(t, result.File); got != "a" {
		t.Errorf("got the keys %q, want only a", got)
	}
}

// A torn record was never acknowledged, and etcd's repair removes the file's unused space without losing an entry.
func TestTornAndRepairedWALsAreComplete(t *testing.T) {
	t.Parallel()
	l := newLog().put("a", "b")
	for _, isRepaired := range []bool{false, true} {
		dirs := []string{stopped(t, 1, l, l.last()), stopped(t, 2, l, l.last())}
		for _, dir := range dirs {
			path := filepath.Join(dir, firstFile)
			content, err := os.ReadFile(path)
			check(t, err)
			torn, start, _, err := wal.Tear(content, 1)
			check(t, err)
			if isRepaired {
				check(t, os.WriteFile(path+wal.BrokenSuffix, torn, 0o600))
				torn = torn[:start]
			}
			check(t, os.WriteFile(path, torn, 0o600))
		}
		result, err := replayed(t, Options{}, dirs...)
		check(t, err)
		if got := keysIn(t, result.File); got != "a b" || !result.Complete {
			t.Errorf("repaired %t: got the keys %q and %+v, want a complete result", isRepaired, got, result)
		}
	}
}

const firstFile = "0000000000000000-0000000000000000.wal"

func TestMemberAppendsAndPurgesDuringTheReplay(t *testing.T) {
	t.Parallel()
	large := putRequest("large", strings.Repeat("x", 1<<20)) // it fills a file
	l := newLog().put("a").request(large).put("b")
	later := l.put("c")
	running := newWAL(t, 1, 7).save(l, l.last())
	defer running.stop()
	o := withTools(Options{Output: filepath.Join(t.TempDir(), "odd name;'\n.db")}, []string{running.dir})
	purged := false
	o.Progress = func(step string) {
		if step == "applying the entries" {
			running.save(later[l.last():], later.last())
			check(t, running.log.ReleaseLockTo(later.last())) // this fails if the replay holds a lock
			check(t, os.Remove(filepath.Join(running.dir, firstFile)))
			purged = true
		}
	}
	result, err := Run(t.Context(), o)
	check(t, err)
	if got := keysIn(t, result.File); !purged || got != "a b large" || result.Complete {
		t.Errorf("got the keys %q and %+v, want an incomplete result with the keys from before the purge", got, result)
	}
}

// etcd rejects a whole transaction that reads a compacted revision, so a listing must not drop the compaction either.
func TestCompactionRejectsALaterTransaction(t *testing.T) {
	t.Parallel()
	readAndPut := func() *pb.InternalRaftRequest {
		return &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("a"), Revision: 2}}},
			{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("txn")}}},
		}}}
	}
	compaction := &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 3}}
	l := newLog().put("a", "b").request(readAndPut(), compaction, readAndPut())
	const want = 4 // only the first transaction creates a revision
	dir := stopped(t, 1, l, l.last())
	for _, output := range []string{"", filepath.Join(t.TempDir(), "out.db")} {
		if result, err := Run(t.Context(), withTools(Options{Output: output}, []string{dir})); err != nil || result.Revision != want {
			t.Errorf("output %q: got revision %d and error %v, want revision %d", output, result.Revision, err, want)
		}
	}
}

// etcd raises a TTL to one and a half election timeouts, so the temporary member's timeout must be short.
func TestLeaseKeepsItsTTL(t *testing.T) {
	t.Parallel()
	l := newLog().request(&pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 5, TTL: 1}})
	var lease leasepb.Lease
	check(t, useDatabase(backupOf(t, l), false, func(tx *bolt.Tx) error {
		_, value := tx.Bucket([]byte("lease")).Cursor().First()
		return proto.Unmarshal(value, &lease)
	}))
	if lease.GetTTL() != 1 {
		t.Errorf("got a TTL of %d seconds, want 1", lease.GetTTL())
	}
}
