package intake

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// fileOfDay returns a file that was modified the given number of days after monday.
func fileOfDay(name, content string, days int) packedFile {
	return packedFile{name, []byte(content), "", monday().AddDate(0, 0, days)}
}

func TestFilesThatOnlyOwnCodeReads(t *testing.T) {
	const encrypted, unknown = "age-encryption.org/v1\n", "\x01\x02\x03"
	snapshot := db(t, "etcd.db", 1)
	for name, c := range map[string]struct {
		files []packedFile
		// inside is the chosen backup, or "" if only the user's code reads the newest one.
		inside string
		newer  []string
	}{
		"checksum, lock and old log": {
			files: []packedFile{
				snapshot, fileOfDay("etcd.db.sha256", strings.Repeat("0a", 32)+"  etcd.db\n", 1), fileOfDay("lock", "", 2), fileOfDay("log", "x", 0),
			},
			inside: "etcd.db",
		},
		"deltas":                     {files: []packedFile{snapshot, fileOfDay("incr", unknown, 2)}, inside: "etcd.db", newer: []string{"incr"}},
		"delta with a backup's name": {files: []packedFile{snapshot, fileOfDay("db.1", unknown, 2)}, inside: "etcd.db", newer: []string{"db.1"}},
		"older encrypted backup":     {files: []packedFile{snapshot, fileOfDay("old.db.age", encrypted, 0)}, inside: "etcd.db"},
		"newer encrypted backup":     {files: []packedFile{snapshot, fileOfDay("new.db.age", encrypted, 2)}},
		"series that changes format": {files: []packedFile{db(t, "etcd-2026-12-15.db", 1), fileOfDay("etcd-2026-12-16.db", unknown, 2)}},
		"large zstd window":          {files: []packedFile{fileOfDay("etcd.db.zst", string(zstdedWithLargeWindow(t, snapshot.data)), 1)}},
		"repository":                 {files: []packedFile{fileOfDay("config", unknown, 0), fileOfDay("data/00/00ab", unknown, 1)}},
	} {
		for _, given := range inDirectoryAndArchive(t, c.files) {
			got, err := Receive(t.Context(), Offer{Path: given, Dir: t.TempDir(), Worker: offlinetest.Worker(t), HasOwnCode: true})
			if err != nil || got.Inside != c.inside || got.IsOwnFormat != (c.inside == "") || !slices.Equal(got.NewerFiles, c.newer) {
				t.Errorf("%s in %s: got %+v, %v; want %q with the newer files %q", name, given, got, err, c.inside, c.newer)
			}
		}
	}
}

func TestOwnCodeDoesNotExcuseAMissingBackup(t *testing.T) {
	for want, files := range map[error][]packedFile{
		recovery.ErrNotBackup: {fileOfDay("etcd.db.part", "x", 0)},
		recovery.ErrEmpty:     {fileOfDay("etcd.db", "\x00\x00\x00", 0)},
	} {
		offer := Offer{Path: inDirectoryAndArchive(t, files)[0], Dir: t.TempDir(), Worker: offlinetest.Worker(t), HasOwnCode: true}
		if _, err := Receive(t.Context(), offer); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", files[0].name, err, want)
		}
	}
}

// A script may fall back to the older backup, which must not pass as a format that only the script reads.
func TestOwnCodeDoesNotExcuseACorruptArchive(t *testing.T) {
	older := db(t, "etcd-2026-12-15.db", 1)
	for name, data := range map[string][]byte{
		"zip": zipped(t, older), "lz4": lz4ed(t, older.data), "gz": gzipped(t, []byte("age-encryption.org/v1\n")),
	} {
		newest := fileOfDay("etcd-2026-12-16.db."+name, string(data[:len(data)/2]), 2)
		for _, files := range [][]packedFile{{newest}, {older, newest}} {
			offer := Offer{Path: inDirectoryAndArchive(t, files)[0], Dir: t.TempDir(), Worker: offlinetest.Worker(t), HasOwnCode: true}
			if got, err := Receive(t.Context(), offer); !errors.Is(err, recovery.ErrNotBackup) {
				t.Errorf("%s in a directory of %d: got %+v, %v", name, len(files), got, err)
			}
		}
	}
}
