package dataset

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/storage/schema"
)

func TestSnapshotIsCachedAndHasChecksum(t *testing.T) {
	const size = 4 << 20
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, ".making-1"), 0o700); err != nil { // left by a killed process
		t.Fatal(err)
	}
	path, err := Snapshot(t.Context(), dir, size, 1024)
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	image := content[:len(content)-sha256.Size]
	hash := content[len(content)-sha256.Size:]
	if sum := sha256.Sum256(image); !bytes.Equal(hash, sum[:]) || len(image) < size || len(image) > 2*size {
		t.Errorf("got %d bytes with checksum %x, want 4 to 8 MiB with checksum %x", len(image), hash, sum)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	again, err := Snapshot(t.Context(), dir, size, 1024)
	if info, statErr := os.Stat(path); err != nil || statErr != nil || again != path || info.Size() != 0 {
		t.Errorf("%s was regenerated as %s (errors: %v, %v), want it reused", path, again, err, statErr)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("got %v, %v; want one file", entries, err)
	}
}

// Without a version, every release restores a snapshot, but a check on the embedded etcd fails as an upgrade that skips a version.
func TestOnlyAnEmbeddedSnapshotRecordsItsVersion(t *testing.T) {
	dir := t.TempDir()
	for want, generate := range map[string]func(context.Context, string, int64, int) (string, error){
		"": Snapshot, version.Cluster(version.Version): EmbeddedSnapshot,
	} {
		path, err := generate(t.Context(), dir, 1<<20, 1024)
		if err != nil {
			t.Fatal(err)
		}
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		var got string
		err = db.View(func(tx *bolt.Tx) error {
			if recorded := schema.ReadStorageVersionFromSnapshot(tx); recorded != nil {
				got = version.Cluster(recorded.String())
			}
			return nil
		})
		if err := errors.Join(err, db.Close()); err != nil || got != want {
			t.Errorf("%s: got the version %q (%v), want %q", path, got, err, want)
		}
	}
}

func TestLargeValuesDoNotInflateASnapshot(t *testing.T) {
	const size = 4 << 20
	path, err := Snapshot(t.Context(), t.TempDir(), size, 64<<10)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() < size || info.Size() > 2*size {
		t.Errorf("got %v, %v; want 4 to 8 MiB", info, err)
	}
}

func TestCleanRemovesOnlyAbandonedPartialSnapshots(t *testing.T) {
	dir := t.TempDir()
	abandoned, abandonedErr := newPartial(dir)
	inUse, inUseErr := newPartial(dir)
	if err := errors.Join(abandonedErr, inUseErr, abandoned.Close()); err != nil {
		t.Fatal(err)
	}
	defer inUse.Close() //nolint:errcheck // read-only
	for _, dryRun := range []bool{true, false} {
		removed, err := Clean(dir, dryRun)
		_, statErr := os.Stat(abandoned.Name())
		if err != nil || !slices.Equal(removed, []string{abandoned.Name()}) || (statErr == nil) != dryRun {
			t.Errorf("dry run %t: got %q and %v, and then %v for %s", dryRun, removed, err, statErr, abandoned.Name())
		}
	}
	if _, err := os.Stat(inUse.Name()); err != nil {
		t.Error(err)
	}
}
