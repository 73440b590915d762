//go:build integration

package replay

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// outcome is what a replay must yield. If err is set, before is the suggested value of --before-revision.
type outcome struct {
	keys     string
	complete bool
	inDoubt  int
	err      error
	before   int64
}

func TestSources(t *testing.T) { //nolint:funlen // one table
	early := newLog().put("a1", "a2", "a3")
	backup := backupOf(t, early)
	n := early.last()
	full := early.put("b", "c")
	isolated := early.put("x", "y", "z") // the log of a leader that was cut off
	elected := early.elect(3).put("b")   // what the others committed meanwhile
	padded := early.put("b").request(putRequest("pad", strings.Repeat("filler ", 400))).put("c")
	grown := early.change(raftpb.ConfChangeAddNode, 4).change(raftpb.ConfChangeAddNode, 5).put("b")
	const a = "a1 a2 a3 "
	type wals = func(t *testing.T) []string
	whole := func(member uint64, l raftLog) wals {
		return func(t *testing.T) []string { return []string{stopped(t, member, l, l.last())} }
	}
	for name, c := range map[string]struct {
		wals wals
		o    Options
		want outcome
	}{
		"an acknowledged entry above every commit index": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 1, full[:n+1], n), stopped(t, 2, full, n+1)} },
			want: outcome{keys: a + "b c", complete: true},
		},
		"a minority": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 2, full, n+1)} },
			want: outcome{keys: a + "b", inDoubt: 1},
		},
		"a minority with its uncommitted entries": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 2, full, n+1)} },
			o:    Options{IncludeUncommitted: true},
			want: outcome{keys: a + "b c", inDoubt: 1},
		},
		"two copies of one member": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 2, full, n+1), stopped(t, 2, full, n+1)} },
			want: outcome{keys: a + "b", inDoubt: 1},
		},
		"a running member": {
			wals: func(t *testing.T) []string {
				running := newWAL(t, 1, 7).save(full, n+1)
				t.Cleanup(func() { running.stop() })
				return []string{running.dir, stopped(t, 2, full, n+1)}
			},
			want: outcome{keys: a + "b", inDoubt: 1},
		},
		"a member that has started without its data": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 1, full[:3], 3), stopped(t, 2, full, n+1)} },
			want: outcome{keys: a + "b", inDoubt: 1},
		},
		"a majority of the earlier members only": {
			wals: func(t *testing.T) []string { return slices.Concat(whole(1, grown)(t), whole(2, grown)(t)) },
			want: outcome{keys: a + "b"},
		},
		"two copies that a third WAL proves stale": {
			wals: func(t *testing.T) []string {
				running := newWAL(t, 3, 7).save(full, full.last())
				t.Cleanup(func() { running.stop() })
				return slices.Concat(whole(1, early)(t), whole(2, early)(t), []string{running.dir})
			},
			want: outcome{keys: a + "b c"},
		},
		"two copies that a stopped member proves stale": {
			wals: func(t *testing.T) []string {
				return slices.Concat(whole(1, early)(t), whole(2, early)(t), whole(3, full)(t))
			},
			want: outcome{keys: a + "b c"},
		},
		"two copies from before an election": {
			wals: func(t *testing.T) []string {
				return slices.Concat(whole(1, early)(t), whole(2, early)(t), []string{stopped(t, 3, elected, n)})
			},
			want: outcome{keys: strings.TrimSpace(a), inDoubt: 2},
		},
		"a file that is cut off between two records": {
			wals: func(t *testing.T) []string { return append(whole(1, full)(t), cutShort(t, whole(2, full)(t)[0])) },
			want: outcome{keys: a + "b c"},
		},
		"WALs that start right after the backup": {
			wals: func(t *testing.T) (dirs []string) {
				for member := range uint64(2) {
					dirs = append(dirs, newWAL(t, member+1, 7).snapshot(n, 2).save(full[n:], full.last()).stop())
				}
				return dirs
			},
			want: outcome{keys: a + "b c"},
		},
		"a longer suffix that the cluster has discarded": {
			wals: func(t *testing.T) []string { return []string{stopped(t, 1, isolated, n), stopped(t, 2, elected, n)} },
			want: outcome{keys: a + "b", complete: true},
		},
		"a suffix that was overwritten": {
			wals: func(t *testing.T) []string {
				return []string{newWAL(t, 1, 7).save(isolated, n).save(elected[n:], n+2).stop()}
			},
			want: outcome{keys: a + "b"},
		},
		"a stale suffix below a Raft snapshot": {
			wals: func(t *testing.T) []string {
				later := elected.put("c", "d")
				return []string{newWAL(t, 1, 7).save(isolated, n).snapshot(n+3, 3).save(later[n+3:], n+4).stop()}
			},
			want: outcome{err: ErrGap, before: 5},
		},
		"a gap that another member fills": {
			wals: func(t *testing.T) []string {
				later := elected.put("c", "d")
				return []string{newWAL(t, 1, 7).save(isolated, n).snapshot(n+3, 3).save(later[n+3:], n+4).stop(), stopped(t, 2, later[:n+3], n)}
			},
			want: outcome{keys: a + "b c d", complete: true},
		},
		"a gap after some entries": {
			wals: func(t *testing.T) []string {
				return []string{newWAL(t, 1, 7).save(full[:n+1], n+1).snapshot(n+9, 2).stop()}
			},
			want: outcome{err: ErrGap, before: 6},
		},
		"a target before that gap": {
			wals: func(t *testing.T) []string {
				return []string{newWAL(t, 1, 7).save(full[:n+1], n+1).snapshot(n+9, 2).stop()}
			},
			o:    Options{Before: 6},
			want: outcome{keys: a + "b", complete: true},
		},
		"a target after the end": {wals: whole(1, full), o: Options{Before: 99}, want: outcome{err: ErrShort, before: 7}},
		"damage before the backup": {
			wals: func(t *testing.T) []string {
				return append(whole(2, full)(t), overwrite(t, whole(1, full)(t)[0], "value of a1", []byte("!")))
			},
			want: outcome{keys: a + "b c", complete: true},
		},
		"a flipped bit": {
			wals: func(t *testing.T) []string {
				return []string{overwrite(t, whole(1, padded)(t)[0], "filler", []byte("F"))}
			},
			want: outcome{err: ErrCorrupt, before: 6},
		},
		"zeros that look like the end": {
			wals: func(t *testing.T) []string {
				return []string{overwrite(t, whole(1, padded)(t)[0], "filler", make([]byte, 1100))}
			},
			want: outcome{err: ErrCorrupt, before: 6},
		},
		"damage that another WAL covers": {
			wals: func(t *testing.T) []string {
				return append(whole(2, padded)(t), overwrite(t, whole(1, padded)(t)[0], "filler", []byte("F")))
			},
			want: outcome{keys: a + "b c pad", complete: true},
		},
		"a torn last write": {
			wals: func(t *testing.T) []string {
				return []string{overwrite(t, stopped(t, 1, padded[:n+2], n+1), "filler", make([]byte, 4096))}
			},
			want: outcome{keys: a + "b"},
		},
		"WALs of two clusters": {
			wals: func(t *testing.T) []string { return append(whole(1, full)(t), newWAL(t, 2, 8).save(full, n).stop()) },
			want: outcome{err: ErrForeign},
		},
		"an unknown member":             {wals: whole(9, full), want: outcome{err: ErrForeign}},
		"a different term":              {wals: whole(1, newLog().elect(3).put("a2", "a3", "b")), want: outcome{err: ErrForeign}},
		"the same IDs, but other data":  {wals: whole(1, newLog().put("o1", "o2", "o3", "b")), want: outcome{err: ErrForeign}},
		"an index ahead of the data":    {wals: whole(1, newLog().put("a2", "a3", "lost", "b")), want: outcome{err: ErrForeign}},
		"a WAL that ends before it":     {wals: whole(1, early[:n-1]), want: outcome{err: ErrForeign, before: 5}},
		"a WAL that has nothing to add": {wals: whole(1, early), want: outcome{keys: strings.TrimSpace(a)}},
		"an alarm that rejects a write": {
			wals: whole(1, early.request(alarm(pb.AlarmRequest_ACTIVATE)).put("rejected").request(alarm(pb.AlarmRequest_DEACTIVATE)).put("b")),
			want: outcome{keys: a + "b"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result, err := replayed(t, c.o, append([]string{backup}, c.wals(t)...)...)
			got := outcome{err: err, before: result.BeforeRevision}
			if err == nil {
				got = outcome{keys: keysIn(t, result.File), complete: result.Complete, inDoubt: result.InDoubt}
			} else if errors.Is(err, c.want.err) && IsFailure(err) {
				got.err = c.want.err
			}
			if got != c.want {
				t.Errorf("got %+v (%s), want %+v", got, result.Doubt, c.want)
			}
		})
	}
}

func alarm(action pb.AlarmRequest_AlarmAction) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Alarm: &pb.AlarmRequest{Action: action, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}}
}

func TestRestoredClusterIsNotReplayedOntoNothing(t *testing.T) {
	l := newLog().put("a")
	dir := newWAL(t, 1, 7).save(l[:3], 3).snapshot(3, 1).save(l[3:], l.last()).stop()
	if _, err := replayed(t, Options{}, dir); !errors.Is(err, ErrGap) {
		t.Errorf("got %v, want %v", err, ErrGap)
	}
}

// dump returns the content of a database.
func dump(t *testing.T, path string) (lines []string) {
	t.Helper()
	check(t, useDatabase(path, false, func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			return b.ForEach(func(key, value []byte) error {
				lines = append(lines, fmt.Sprintf("%s %q %q", name, key, value))
				return nil
			})
		})
	}))
	return lines
}

func TestResultDescribesTheRealClusterAndCanBeReplayedAgain(t *testing.T) {
	t.Parallel()
	// etcd 3.4 publishes a member's attributes with a v2 request.
	v2 := func(path, value string) []byte {
		return fmt.Appendf(nil, "\x08\x01\x12\x03PUT\x1a%c%s\x22%c%s", len(path), path, len(value), value)
	}
	l := newLog().request(
		&pb.InternalRaftRequest{ClusterVersionSet: &membershippb.ClusterVersionSetRequest{Ver: "3.6.0"}},
		&pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 5, TTL: 1}},
		&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("leased"), Lease: 5}},
	).put("a").change(raftpb.ConfChangeRemoveNode, 3).elect(4).put("b").change(raftpb.ConfChangeAddNode, 4).
		with(raftpb.EntryNormal, v2("/0/members/4/attributes", `{"name":"new"}`)).with(raftpb.EntryNormal, v2("/1/old", "api")).put("c")
	dir := stopped(t, 1, l, l.last())
	once, err := replayed(t, Options{}, dir)
	check(t, err)
	half, err := replayed(t, Options{Before: 4}, dir)
	check(t, err)
	twice, err := replayed(t, Options{}, half.File, dir)
	check(t, err)
	if a, b := dump(t, once.File), dump(t, twice.File); !slices.Equal(a, b) {
		t.Errorf("one replay gives\n%s\nbut two give\n%s", strings.Join(a, "\n"), strings.Join(b, "\n"))
	}
	worker := withTools(Options{}, nil).Worker
	source, err := offline.Check(t.Context(), worker, recovery.SavedSnapshot, once.File)
	check(t, err)
	var names []string
	for _, m := range source.Members {
		names = append(names, m.Name)
	}
	got := fmt.Sprint(names, source.RaftIndex, source.StorageVersion, keysIn(t, once.File), len(once.Warnings))
	if want := fmt.Sprint([]string{"m1", "m2", "new"}, l.last(), "3.6.0", "a b c leased", 1); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if info, err := os.Stat(once.File); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v and %v, want a private file", info, err)
	}
	if _, err := Run(t.Context(), withTools(Options{Output: once.File}, []string{dir})); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v for an existing file", err)
	}
}

// A member records that its last entry was committed only with the next one.
func TestListedLastDeletionCanBeUndone(t *testing.T) {
	t.Parallel()
	l := newLog().put("a", "b").request(deleteRequest("a", "c"))
	dir := stopped(t, 1, l, l.last()-1)
	listing, err := Run(t.Context(), withTools(Options{}, []string{dir}))
	check(t, err)
	if len(listing.Deletions) != 1 || !listing.IncludesDoubtful || listing.Complete {
		t.Fatalf("got %+v, want one deletion, and an entry in doubt", listing)
	}
	saved, err := replayed(t, Options{Before: listing.Deletions[0].BeforeRevision}, dir)
	check(t, err)
	if got := keysIn(t, saved.File); got != "a b" || !saved.Complete {
		t.Errorf("got %q and %+v, want a complete result with a and b", got, saved)
	}
}

func TestTargetAmongRequestsThatCreateNoRevision(t *testing.T) {
	t.Parallel()
	l := newLog().put("a")
	for range exactSteps + 20 {
		l = l.request(deleteRequest("nothing", ""))
	}
	l = l.put("b", "c", "d")
	result, err := replayed(t, Options{Before: 4}, stopped(t, 1, l, l.last()))
	check(t, err)
	if got := keysIn(t, result.File); got != "a b" {
		t.Errorf("got %q, want a and b", got)
	}
}

// backupsOf returns a directory with a backup of each log. The files are named 1.db, 2.db and so on, and were modified in that order.
func backupsOf(t *testing.T, logs ...raftLog) string {
	t.Helper()
	dir := t.TempDir()
	for i, l := range logs {
		path := filepath.Join(dir, fmt.Sprintf("%d.db", i+1))
		check(t, os.Rename(backupOf(t, l), path))
		check(t, os.Chtimes(path, time.Time{}, time.Now().Add(time.Duration(i-len(logs))*time.Hour)))
	}
	return dir
}

// Copying a directory can give an old backup the latest modification time.
func TestGapAfterOneBackupDoesNotHideANewerOne(t *testing.T) {
	t.Parallel()
	l := newLog().put("a", "b", "c", "d", "e")
	dir := backupsOf(t, l[:8], l[:5])
	for name, beforeGap := range map[string]uint64{"the gap follows the backup": 5, "an entry precedes the gap": 6} {
		walDir := newWAL(t, 1, 7).save(l[:beforeGap], beforeGap).snapshot(7, 2).save(l[7:], l.last()).stop()
		result, err := replayed(t, Options{}, dir, walDir)
		if err != nil || keysIn(t, result.File) != "a b c d e" {
			t.Errorf("%s: got %+v and error %v, want all keys", name, result, err)
		}
	}
}

func TestBackupIsChosenForTheTarget(t *testing.T) {
	t.Parallel()
	l := newLog().put("a", "b", "c", "d")
	dir := backupsOf(t, l[:5], l[:7])
	for before, want := range map[int64]string{4: "1.db", 5: "2.db"} {
		result, err := replayed(t, Options{Before: before}, dir, stopped(t, 1, l, l.last()))
		if err != nil || filepath.Base(result.Base) != want || result.Revision != before-1 {
			t.Errorf("before %d: got %+v and error %v, want the base %s", before, result, err, want)
		}
	}
}

func TestListingSurvivesCompactions(t *testing.T) {
	t.Parallel()
	const terminating = "k8s\x00\x12\x06\x0a\x04\x4a\x02\x08\x01" // only metadata.deletionTimestamp is set
	l := newLog().put("/app/1", "/app/2", "/registry/namespaces/shop", "/registry/secrets/shop/s", "/registry/services/specs/shop/s").
		request(
			deleteRequest("/app/", "/app0"), // revision 7
			putRequest("/registry/leases/kube-node-lease/n", `{"spec":{"renewTime":"2026-01-02T03:04:05Z"}}`),
			putRequest("/registry/namespaces/shop", terminating), // revision 9
			deleteRequest("/registry/secrets/shop/s", ""),
			deleteRequest("/registry/services/specs/shop/s", ""),
			deleteRequest("/registry/namespaces/shop", ""),
		).put("later").request(&pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 13}}).put("last")
	result, err := Run(t.Context(), withTools(Options{}, []string{stopped(t, 1, l, l.last())}))
	check(t, err)
	var got []string
	for _, d := range result.Deletions {
		got = append(got, fmt.Sprintf("%d %d %s%s %v %d", d.BeforeRevision, d.Keys, d.Prefix, d.Namespace, d.Resources, d.Time.Year()))
	}
	if want := []string{"7 2 /app/ map[] 1", "9 3 shop map[namespaces:1 secrets:1 services:1] 2026"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
