package wal

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write has etcd write the committed entries 1 to n into small files, and returns the files' paths.
func write(t testing.TB, n uint64) []string {
	t.Helper()
	etcdwal.SegmentSizeBytes = 4096
	dir := filepath.Join(t.TempDir(), "wal")
	log, err := etcdwal.Create(zap.NewNop(), dir, []byte("\x08\x01\x10\x07"))
	check(t, err)
	log.SetUnsafeNoFsync()
	for index := uint64(1); index <= n; index++ {
		entry := &raftpb.Entry{Index: &index, Term: new(uint64(2)), Data: slices.Repeat([]byte{byte(index)}, 100)}
		check(t, log.Save(&raftpb.HardState{Term: entry.Term, Commit: &index}, []*raftpb.Entry{entry}))
	}
	check(t, log.Close())
	paths, err := filepath.Glob(dir + "/*.wal")
	check(t, err)
	return paths
}

// read opens a WAL from write, and checks that every entry that it returns is authentic.
func read(t *testing.T, dir string) (l *Log, entries int) {
	t.Helper()
	l, err := Open(dir)
	check(t, err)
	defer l.Close()
	check(t, l.Read(0, 1000, func(e Entry) error {
		if entries++; !slices.Equal(e.Data, slices.Repeat([]byte{byte(e.Index)}, 100)) || e.Term != 2 {
			t.Errorf("got the wrong entry %+v", e)
		}
		return nil
	}))
	return l, entries
}

func TestPurgedAndMissingFiles(t *testing.T) {
	paths := write(t, 120)
	dir := filepath.Dir(paths[0])
	if l, n := read(t, dir); n != 120 || len(l.Damage) > 0 || l.Member != 1 || l.Cluster != 7 || l.Commit != 120 || len(paths) < 4 {
		t.Fatalf("got %d entries in %d files and %+v", n, len(paths), l)
	}
	check(t, os.Remove(paths[0]))
	if l, _ := read(t, dir); l.First() <= 1 || len(l.Damage) > 0 {
		t.Errorf("after a purge: got the first index %d and the damage %v", l.First(), l.Damage)
	}
	check(t, os.Remove(paths[2]))
	l, _ := read(t, dir)
	if _, last := l.Span(l.First()); last >= 120 || len(l.Damage) != 1 || l.EndIsDamaged() {
		t.Errorf("without a file in the middle: got entries up to %d and the damage %v", last, l.Damage)
	}
}

// A flipped bit may cost entries, but never silently.
func TestNoFlippedBitLosesAnEntrySilently(t *testing.T) {
	path := write(t, 6)[0]
	content, err := os.ReadFile(path)
	check(t, err)
	for i := range 1000 {
		for _, bit := range []byte{1, 2, 0x40} {
			spoiled := slices.Clone(content)
			spoiled[i] ^= bit
			check(t, os.WriteFile(path, spoiled, 0o600))
			if l, n := read(t, filepath.Dir(path)); n != 6 && len(l.Damage) == 0 && l.Commit <= uint64(n) {
				t.Errorf("bit %#x of byte %d: got %d entries and no damage", bit, i, n)
			}
		}
	}
}

func FuzzOpen(f *testing.F) {
	content, err := os.ReadFile(write(f, 5)[0])
	check(f, err)
	f.Add(content[:1024])
	f.Add(content[:333])
	f.Fuzz(func(t *testing.T, content []byte) {
		dir := t.TempDir()
		check(t, os.WriteFile(filepath.Join(dir, "0000000000000000-0000000000000000.wal"), content, 0o600))
		l, err := Open(dir)
		check(t, err)
		defer l.Close()
		var previous uint64
		check(t, l.Read(0, l.Last().Index, func(e Entry) error {
			if e.Index <= previous || l.Term(e.Index) != e.Term {
				t.Errorf("got entry %+v after index %d", e.Position, previous)
			}
			previous = e.Index
			return nil
		}))
	})
}
