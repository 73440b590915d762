package etcdtest

import (
	"archive/tar"
	"bytes"
	"cmp"
	"encoding/gob"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// PageBytes is the page size of the databases in fixtures, whichever machine reads them.
const PageBytes = 4096

// sizeRecord is the PAX record with a file's full size. An archive omits the zeros at the end of a file, which etcd preallocates.
const sizeRecord = "ETCDDRILL.size"

// Fixture extracts testdata/NAME.tar.zst into a new temporary directory, and returns that directory. If update is set, it first replaces
// the archive with the files that record writes into an empty directory.
//
// Never start etcd on the stored files of a cluster with several members, because it would connect to the recorded peer addresses.
func Fixture(t testing.TB, name string, update bool, record func(dir string)) string {
	t.Helper()
	path := filepath.Join("testdata", name+".tar.zst")
	if update {
		if os.Getpagesize() != PageBytes {
			t.Fatalf("fixtures must be recorded on a machine with a page size of %d bytes", PageBytes)
		}
		recorded := t.TempDir()
		if record(recorded); t.Failed() {
			t.FailNow()
		}
		check(t, os.MkdirAll(filepath.Dir(path), 0o755))
		check(t, os.WriteFile(path, compress(t, os.DirFS(recorded)), 0o644))
	}
	archive, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v. To record the fixture, run this test with -update-fixtures", err)
	}
	return extract(t, archive)
}

func compress(t testing.TB, files fs.FS) []byte {
	t.Helper()
	var out bytes.Buffer
	// The large window finds the pages that several databases share.
	compressor, err := zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(16<<20))
	check(t, err)
	archive := tar.NewWriter(compressor)
	check(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(name, ".tmp") {
			return err
		}
		content, err := fs.ReadFile(files, name)
		check(t, err)
		used := bytes.TrimRight(content, "\x00")
		records := map[string]string{sizeRecord: strconv.Itoa(len(content))}
		check(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(used)), PAXRecords: records}))
		_, err = archive.Write(used)
		return err
	}))
	check(t, errors.Join(archive.Close(), compressor.Close()))
	return out.Bytes()
}

func extract(t testing.TB, compressed []byte) (dir string) {
	t.Helper()
	dir = t.TempDir()
	plain, err := zstd.NewReader(bytes.NewReader(compressed), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(false))
	check(t, err)
	defer plain.Close()
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		check(t, err)
		size, err := strconv.ParseInt(header.PAXRecords[sizeRecord], 10, 64)
		check(t, err)
		name, err := filepath.Localize(header.Name)
		check(t, err)
		path := filepath.Join(dir, name)
		check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
		check(t, err)
		_, err = io.Copy(file, archive)
		check(t, errors.Join(err, file.Truncate(size), file.Close()))
	}
}

// WriteValue stores the exported fields of a value in a fixture's directory, for example what etcd has acknowledged.
func WriteValue(t testing.TB, dir string, value any) {
	t.Helper()
	var out bytes.Buffer
	check(t, gob.NewEncoder(&out).Encode(value))
	check(t, os.WriteFile(filepath.Join(dir, "value.gob"), out.Bytes(), 0o600))
}

// ReadValue returns the value that WriteValue has stored in a directory.
func ReadValue[T any](t testing.TB, dir string) (value T) {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, "value.gob"))
	check(t, err)
	check(t, gob.NewDecoder(bytes.NewReader(content)).Decode(&value))
	return value
}

// Golden compares lines with testdata/NAME.txt. If update is set, it rewrites that file instead, unless the test has failed.
func Golden(t testing.TB, name string, update bool, lines ...string) {
	t.Helper()
	path := filepath.Join("testdata", name+".txt")
	got := strings.Join(lines, "\n") + "\n"
	if update && !t.Failed() {
		check(t, os.MkdirAll(filepath.Dir(path), 0o755))
		check(t, os.WriteFile(path, []byte(got), 0o644))
	}
	want, err := os.ReadFile(path)
	check(t, err)
	if got != string(want) {
		t.Errorf("the result differs from %s. If that is intended, run this test with -update.\ngot:\n%swant:\n%s", path, got, want)
	}
}

// Seeds returns the range that E2E_SEEDS selects, as one number or as FIRST-LAST. The default is 1-20.
func Seeds(t testing.TB) (first, last uint64) {
	t.Helper()
	return SeedsOr(t, "1-20")
}

// SeedsOr is like Seeds, with a different default.
func SeedsOr(t testing.TB, fixed string) (first, last uint64) {
	t.Helper()
	from, to, _ := strings.Cut(cmp.Or(os.Getenv("E2E_SEEDS"), fixed), "-")
	first, firstErr := strconv.ParseUint(from, 10, 32)
	last, lastErr := strconv.ParseUint(cmp.Or(to, from), 10, 32)
	if firstErr != nil || lastErr != nil || first > last {
		t.Fatal("E2E_SEEDS must be a number or a range, for example 1-100")
	}
	return first, last
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
