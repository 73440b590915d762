//go:build integration

package replay

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/raft/v3/raftpb"
)

// soleVoter returns the log with which member 1 starts alone.
func soleVoter() raftLog { return raftLog{}.change(raftpb.ConfChangeAddNode, 1).elect(2) }

func TestResultIsNeverBelowAnIntactDatabase(t *testing.T) {
	t.Parallel()
	early := soleVoter().put("a")
	l := early.put("b", "c", "d")
	backup := backupOf(t, early)
	database := backupOf(t, l)
	for name, damaged := range map[string]func(t *testing.T) string{
		"a corrupt last entry": func(t *testing.T) string { return overwrite(t, stopped(t, 1, l, l.last()), "value of d", []byte("!")) },
		"a lost end":           func(t *testing.T) string { return stopped(t, 1, l[:4], 4) },
		"an empty file": func(t *testing.T) string {
			dir := stopped(t, 1, l, l.last())
			check(t, os.Truncate(filepath.Join(dir, firstFile), 0))
			return dir
		},
		"no file": func(t *testing.T) string { return t.TempDir() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := withDatabase(t, damaged(t), database)
			for _, paths := range [][]string{{dir}, {backup, dir}} {
				result, err := replayed(t, Options{}, paths...)
				if result.Complete || len(paths) > 1 && (err == nil || result.Base != backup) {
					t.Fatalf("%v: got %+v and %v, want neither a complete result nor a different base", paths, result, err)
				}
				if err != nil && len(result.Remedies) != 1 {
					t.Fatalf("%v: got %v, want one command", paths, err)
				} else if err != nil {
					result = follow(t, Options{}, result.Remedies[0])
				}
				if got := keysIn(t, result.File); got != "a b c d" {
					t.Errorf("%v: got the keys %q", paths, got)
				}
			}
		})
	}
}

func TestResultIsComparedWithTheDatabase(t *testing.T) {
	t.Parallel()
	early := soleVoter().put("a")
	middle := early.put("b", "c").elect(3) // only the last term's writes are compared with a database before the replay
	backup := backupOf(t, early)
	for name, l := range map[string]raftLog{
		"at the end":          middle,
		"before a compaction": middle.request(deleteRequest("c", "")).put("c").request(compaction(6)).put("d"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := withDatabase(t, stopped(t, 1, l, l.last()), backupOf(t, middle))
			result, err := replayed(t, Options{}, backup, dir)
			if want := []Witness{{databaseIn(dir), 4}}; err != nil || !result.Complete || !slices.Equal(result.CheckedAgainst, want) {
				t.Fatalf("got %+v and %v, want a complete result that was checked against %v", result, err, want)
			}
			content, err := os.ReadFile(databaseIn(dir))
			check(t, err)
			check(t, os.WriteFile(databaseIn(dir), bytes.ReplaceAll(content, []byte("value of b"), []byte("value of X")), 0o600))
			for _, paths := range [][]string{{dir}, {backup, dir}} {
				result, err := replayed(t, Options{}, paths...)
				if !errors.Is(err, ErrDiffers) || !IsFailure(err) || len(result.Remedies) != 2 {
					t.Fatalf("%v: got %v, want a difference and two commands", paths, err)
				}
				for i, want := range []string{"value of b", "value of X"} {
					if saved, _ := os.ReadFile(follow(t, Options{}, result.Remedies[i]).File); !bytes.Contains(saved, []byte(want)) {
						t.Errorf("the result of %s lacks %q", result.Remedies[i].Command, want)
					}
				}
			}
		})
	}
}

func TestLaterBackupIsAWitness(t *testing.T) {
	t.Parallel()
	l := soleVoter().put("a", "b", "c")
	dir := backupsOf(t, l[:3], l[:4])
	result, err := Run(t.Context(), withTools(Options{}, []string{dir, stopped(t, 1, l, l.last())}))
	if want := []Witness{{filepath.Join(dir, "2.db"), 3}}; err != nil || !slices.Equal(result.CheckedAgainst, want) {
		t.Errorf("got %+v and %v, want a check against %v", result, err, want)
	}
}

// Whichever backup seems to be the newest, the one that is ahead of the WAL rules out a complete result.
func TestBackupThatIsAheadOfTheWAL(t *testing.T) {
	t.Parallel()
	l := soleVoter().put("a", "b", "c")
	for _, dir := range []string{backupsOf(t, l[:3], l), backupsOf(t, l, l[:3])} {
		if result, err := replayed(t, Options{}, dir, stopped(t, 1, l[:4], 4)); result.Complete {
			t.Errorf("got %+v and %v, want no complete result", result, err)
		}
	}
}

// After a compaction, a backup's newest put says nothing about later puts that were deleted. These were not.
func TestCompactedBackupFromBeforeARestore(t *testing.T) {
	t.Parallel()
	old := soleVoter().put("a", "b").request(compaction(3))
	restored := soleVoter().put("d", "e", "f", "g")
	dir := newWAL(t, 1, 7).save(restored[:1], 1).snapshot(1, 1).save(restored[1:], restored.last()).stop()
	if _, err := replayed(t, Options{}, backupOf(t, old), dir); !errors.Is(err, ErrForeign) {
		t.Errorf("got %v, want %v", err, ErrForeign)
	}
}

func TestUnknownDatabaseCannotBeIgnored(t *testing.T) {
	t.Parallel()
	l := soleVoter().put("a")
	if _, err := replayed(t, Options{Ignore: []string{"db"}}, stopped(t, 1, l, l.last())); !errors.Is(err, ErrUnknownDatabase) {
		t.Errorf("got %v, want %v", err, ErrUnknownDatabase)
	}
}

func TestDatabaseThatCrashesEtcdIsSkipped(t *testing.T) {
	t.Parallel()
	l := soleVoter().put("a", "b", "c")
	database := edited(t, backupOf(t, l), "authUsers", map[string][]byte{"root": []byte("\xff")})
	result, err := replayed(t, Options{}, withDatabase(t, stopped(t, 1, l[:4], 4), database))
	if err != nil || result.Revision != 3 || result.Complete || len(result.Warnings) != 1 {
		t.Errorf("got %+v and %v, want what the WAL has, and a warning", result, err)
	}
}

func compaction(revision int64) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: revision}}
}
