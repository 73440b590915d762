package wal

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// tearFile tears a file in place.
func tearFile(t *testing.T, path string, mark uint64) {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	torn, start, end, err := Tear(content, mark)
	check(t, err)
	if end%sectorBytes != 0 || end-start < minTornBytes || !isZero(torn[end:]) {
		t.Fatalf("the write from %d to %d does not stop at the end of a sector", start, end)
	}
	check(t, os.WriteFile(path, torn, 0o600))
}

// requireIntact fails unless a WAL from write has all of its n entries, and nothing suggests that it has lost any.
func requireIntact(t *testing.T, when, dir string, n int) {
	t.Helper()
	l, entries := read(t, dir)
	isSuspect := len(l.Damage) > 0 || l.CutShort || l.MayContinue
	if entries != n || isSuspect || l.Startup.Reaction != Accepts {
		t.Fatalf("%d entries, %s: got %d entries and %+v", n, when, entries, l)
	}
}

// The number of entries varies the position within a sector, the space that is left in the file, and the number of files.
func TestTornRecordLosesNothing(t *testing.T) {
	for n := 1; n <= 60; n++ {
		paths := write(t, uint64(n))
		path := Newest(paths)
		dir := filepath.Dir(path)
		for mark := range uint64(2) { // the first repair leaves no unused space in the file
			tearFile(t, path, mark)
			requireIntact(t, "torn", dir, n)
			torn, err := os.ReadFile(path)
			check(t, err)
			if got := etcdReads(dir); got != n {
				t.Fatalf("etcd reads %d of %d entries", got, n)
			}
			if broken, err := os.ReadFile(path + BrokenSuffix); err != nil || !bytes.Equal(broken, torn) {
				t.Fatalf("%d entries: etcd has not kept a copy of the torn file (%v)", n, err)
			}
			requireIntact(t, "repaired", dir, n)
		}
	}
}

// A member that is killed can leave an incomplete record of its own.
func TestTearReplacesAnIncompleteRecord(t *testing.T) {
	path := write(t, 6)[0]
	tearFile(t, path, 1)
	tearFile(t, path, 2)
	requireIntact(t, "torn twice", filepath.Dir(path), 6)
}

func TestTearRefusesACorruptFile(t *testing.T) {
	content, err := os.ReadFile(write(t, 6)[0])
	check(t, err)
	flipped := slices.Clone(content)
	flipped[bytes.Index(content, slices.Repeat([]byte{3}, 100))]++
	for name, content := range map[string][]byte{"empty": nil, "only zeros": make([]byte, 4096), "flipped bit": flipped} {
		if _, _, _, err := Tear(content, 1); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}
