package mistake

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func mustRead(t *testing.T, path ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestFlipBitChangesOnlyTheChecksumOfASnapshot(t *testing.T) {
	database := bytes.Repeat([]byte{7}, 1024)
	sum := sha256.Sum256(database)
	for name, c := range map[string]struct {
		data    []byte
		flipped int
	}{
		"a snapshot":                {data: append(database, sum[:]...), flipped: 1055},
		"a file with the same size": {data: bytes.Repeat([]byte{7}, 1056), flipped: 528},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "original"), c.data, 0o400); err != nil {
			t.Fatal(err)
		}
		backup, err := CopyBackup(t.Context(), filepath.Join(dir, "original"), filepath.Join(dir, "copy"))
		if err := errors.Join(err, backup.CopyTo(t.Context(), filepath.Join(dir, "corrupt"), FlipBit)); err != nil {
			t.Fatal(err)
		}
		want := bytes.Clone(c.data)
		want[c.flipped] ^= 1
		if !bytes.Equal(mustRead(t, dir, "corrupt"), want) || !bytes.Equal(mustRead(t, dir, "original"), c.data) {
			t.Errorf("%s: want a change of byte %d in the copy, and no other", name, c.flipped)
		}
	}
}

func TestCorruptionReachesTheLargestFileUnderEachOfItsNames(t *testing.T) {
	store, dir := t.TempDir(), t.TempDir()
	err := errors.Join(
		os.MkdirAll(filepath.Join(store, "empty"), 0o700),
		os.WriteFile(filepath.Join(store, "full.tar"), make([]byte, 100), 0o600),
		os.WriteFile(filepath.Join(store, "index"), make([]byte, 10), 0o600),
		os.Symlink(filepath.Join(store, "full.tar"), filepath.Join(store, "latest")),
		os.WriteFile(filepath.Join(store, "second.tar"), make([]byte, 100), 0o600),
		os.WriteFile(filepath.Join(store, "unrelated"), bytes.Repeat([]byte{1}, 100), 0o600),
	)
	backup, copyErr := CopyBackup(t.Context(), store, filepath.Join(dir, "copy"))
	corrupt := filepath.Join(dir, "corrupt")
	err = errors.Join(err, copyErr, backup.CopyTo(t.Context(), corrupt, Truncate), os.Remove(filepath.Join(corrupt, "empty")))
	if err != nil {
		t.Fatal(err)
	}
	if backup.Largest != "full.tar" {
		t.Errorf("the largest file is %q; want full.tar", backup.Largest)
	}
	for path, want := range map[[2]string]int{
		{corrupt, "full.tar"}: 50, {corrupt, "latest"}: 50, {corrupt, "index"}: 10, {store, "full.tar"}: 100,
		{corrupt, "second.tar"}: 50, {corrupt, "unrelated"}: 100,
	} {
		if size := len(mustRead(t, path[:]...)); size != want {
			t.Errorf("%s has %d bytes; want %d", filepath.Join(path[:]...), size, want)
		}
	}
}
