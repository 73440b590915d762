//go:build integration

package replay

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

var updateFixtures = flag.Bool("update-fixtures", false, "record the fixtures again with a live etcd")

func deleteRequest(key, end string) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}}
}

// overwrite replaces the bytes at the first occurrence of text in a WAL.
func overwrite(t *testing.T, dir, text string, with []byte) string {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.wal")
	check(t, err)
	content, err := os.ReadFile(files[0])
	check(t, err)
	at := strings.Index(string(content), text)
	if at < 0 {
		t.Fatalf("%q is not in the WAL", text)
	}
	copy(content[at:], with)
	check(t, os.WriteFile(files[0], content, 0o600))
	return dir
}

// replayed runs a replay into a new file, and checks that it leaves nothing else behind.
func replayed(t testing.TB, o Options, paths ...string) (Result, error) {
	t.Helper()
	o.Output = filepath.Join(t.TempDir(), "out.db")
	result, err := Run(t.Context(), withTools(o, paths))
	entries, _ := os.ReadDir(filepath.Dir(o.Output))
	if want := map[bool]int{true: 1}[err == nil]; len(entries) != want {
		t.Errorf("got the files %v after the error %v", entries, err)
	}
	return result, err
}

func withTools(o Options, paths []string) Options {
	etcd := linked.Etcd()
	o.Paths = paths
	o.Etcd = cmp.Or(o.Etcd, Etcd{Etcd: etcd.Program, Etcdutl: etcd.Program, Version: etcd.Version})
	o.Worker = offline.Worker{Path: etcd.Program, Env: []string{workerEnv + "=1"}}
	o.Progress = func(string) {}
	return o
}

// backupOf returns a snapshot that contains the whole log.
func backupOf(t testing.TB, l raftLog) string {
	t.Helper()
	result, err := replayed(t, Options{}, stopped(t, 1, l, l.last()))
	check(t, err)
	return result.File
}

// recordedBackups has the names of the fixtures that storedBackupOf has already used, so that tests with the same log record it once.
var recordedBackups = struct {
	sync.Mutex
	names map[string]bool
}{names: map[string]bool{}}

// storedBackupOf returns a stored result of backupOf, whose pages are the same in every run. The fixture's name is a hash of the log.
func storedBackupOf(t *testing.T, l raftLog) string {
	t.Helper()
	var entries []byte
	for _, e := range l {
		entries = fmt.Appendf(entries, "%d %d %x\n", e.GetTerm(), e.GetType(), e.GetData())
	}
	name := fmt.Sprintf("backups/%.6x", sha256.Sum256(entries))
	recordedBackups.Lock()
	defer recordedBackups.Unlock()
	dir := etcdtest.Fixture(t, name, *updateFixtures && !recordedBackups.names[name], func(dir string) {
		check(t, os.Rename(backupOf(t, l), filepath.Join(dir, "backup.db")))
	})
	recordedBackups.names[name] = true
	return filepath.Join(dir, "backup.db")
}

// keysIn returns the keys of a snapshot, separated by spaces.
func keysIn(t *testing.T, path string) string {
	t.Helper()
	var keys []string
	check(t, useDatabase(path, false, func(tx *bolt.Tx) error {
		return eachRecord(tx, 0, func(r record) error {
			if keys = slices.DeleteFunc(keys, func(key string) bool { return key == string(r.key) }); !r.isDeletion {
				keys = append(keys, string(r.key))
			}
			return nil
		})
	}))
	slices.Sort(keys)
	return strings.Join(keys, " ")
}

// cutShort removes the unused space from a WAL's first file.
func cutShort(t *testing.T, dir string) string {
	t.Helper()
	path := filepath.Join(dir, firstFile)
	content, err := os.ReadFile(path)
	check(t, err)
	ends := recordEnds(content)
	check(t, os.Truncate(path, int64(ends[len(ends)-1])))
	return dir
}

// recordEnds returns the offsets at which the records of an undamaged WAL file end.
func recordEnds(content []byte) (ends []int) {
	for end := 0; end+8 <= len(content) && binary.LittleEndian.Uint32(content[end:]) > 0; {
		end += 8 + int(binary.LittleEndian.Uint32(content[end:])+7)&^7
		ends = append(ends, end)
	}
	return ends
}

// withDatabase returns the data directory of a member with a WAL, which it moves, and with the database of a snapshot.
func withDatabase(t *testing.T, walDir, snapshot string) string {
	t.Helper()
	dir := t.TempDir()
	content, err := os.ReadFile(snapshot)
	check(t, err)
	check(t, os.MkdirAll(filepath.Dir(databaseIn(dir)), 0o700))
	check(t, os.WriteFile(databaseIn(dir), content[:len(content)-sha256.Size], 0o600))
	check(t, os.Rename(walDir, filepath.Join(dir, "member/wal")))
	return dir
}

func databaseIn(dataDir string) string { return filepath.Join(dataDir, "member/snap/db") }

// follow runs a remedy.
func follow(t *testing.T, o Options, remedy Remedy) Result {
	t.Helper()
	o.Ignore = remedy.ignore
	o.Before = remedy.before
	o.Force = remedy.needsForce
	o.AllowMissingKeys = remedy.hasHoles
	result, err := replayed(t, o, remedy.paths...)
	if err != nil || result.Revision != remedy.Revision {
		t.Fatalf("%s: got revision %d and %v, want revision %d", remedy.Command, result.Revision, err, remedy.Revision)
	}
	return result
}

const workerEnv = "ETCD_DRILL_TEST_WORKER"

func TestMain(m *testing.M) {
	if os.Getenv(smallFilesEnv) != "" {
		etcdwal.SegmentSizeBytes = smallFileBytes
	}
	linked.Main()
	if os.Getenv(workerEnv) != "" {
		if offline.Serve(os.Stdin, os.Stdout, os.Stderr) != nil {
			os.Exit(1)
		}
		return
	}
	etcdwal.SegmentSizeBytes = 1 << 20
	os.Exit(m.Run())
}
