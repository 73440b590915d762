package replay_test

import (
	"bytes"
	endian "encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dustin/go-humanize"
	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

// BenchmarkCorruptDatabase reports how many times as long a recovery from the pages of a corrupt database takes as a replay from the same
// database before the damage. The goal is at most 3, with less than 1 GiB of anonymous memory. It needs Linux.
func BenchmarkCorruptDatabase(b *testing.B) {
	m := newAgedMember(b)
	path := filepath.Join(m.dir, "data/member/snap/db")
	rewriteLastRecord(b, path)
	offset, intact, corrupt := subtreeAsRoot(b, path)
	var seconds [2]float64
	var peak float64
	for b.Loop() {
		for i, page := range [][]byte{intact, corrupt} {
			overwrite(b, path, offset, page)
			check(b, os.RemoveAll(m.output()))
			unix.Sync() // so that no replay waits for another's writes
			var output bytes.Buffer
			command := m.command(b, m.program, "replay", "data", "--save", m.output(), "-w", "json")
			command.Stdout = &output
			start := time.Now()
			memory := peakMemory(b, command)
			seconds[i] += time.Since(start).Seconds()
			var result struct {
				Salvaged, Complete bool
				Revision           int64
			}
			if check(b, json.Unmarshal(output.Bytes(), &result)); result.Salvaged != (i == 1) || !result.Complete || result.Revision != m.revision {
				b.Fatalf("unexpected result %s", &output)
			}
			if result.Salvaged {
				peak = max(peak, memory)
			}
		}
	}
	info, err := os.Stat(m.output())
	check(b, err)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(info.Size())/(1<<20), "database-MiB")
	b.ReportMetric(seconds[1]/float64(b.N), "recovery-s")
	b.ReportMetric(seconds[1]/seconds[0], "times-intact")
	b.ReportMetric(peak/(1<<20), "recovery-MiB")
}

// newAgedMember returns a member that has applied its whole log, and has kept five WAL files. Hardly any key is written twice.
func newAgedMember(b *testing.B) *member {
	size, err := humanize.ParseBytes(*databaseSize)
	check(b, err)
	size = max(size, 128<<20) // for two WAL files: with a complete WAL, a replay does not need the database
	m := newEmptyMember(b)
	m.keys = 1 << 60
	m.appendPuts(b, int(size)/(*valueSize*4/3)) // etcd does not fill its pages
	m.saveSnapshot(b, "data", m.output())
	files, err := filepath.Glob(filepath.Join(m.dir, "data/member/wal/*.wal"))
	check(b, err)
	for _, file := range files[:max(len(files)-5, 1)] {
		check(b, os.Remove(file))
	}
	return m
}

// rewriteLastRecord leaves the previous root of the bucket "key" in a free page, as in a member that loses power during a write. In a
// member that was shut down, the final commits may have reused every such page, and nothing then proves that the older keys are complete.
func rewriteLastRecord(b *testing.B, path string) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: true})
	check(b, err)
	check(b, db.Update(func(tx *bolt.Tx) error {
		bucket := tx.Bucket([]byte("key"))
		return bucket.Put(bucket.Cursor().Last())
	}))
	check(b, db.Close())
}

// subtreeAsRoot returns the root page of the bucket "key", and a page that a lost write can leave there: its last child.
func subtreeAsRoot(b *testing.B, path string) (offset int64, intact, corrupt []byte) {
	pages, err := dbpages.Open(path)
	check(b, err)
	defer pages.Close()
	file, err := os.Open(path)
	check(b, err)
	defer file.Close() //nolint:errcheck // read-only
	read := func(id uint64) []byte {
		page := make([]byte, pages.PageSize)
		_, err := file.ReadAt(page, int64(id)*int64(pages.PageSize))
		check(b, err)
		return page
	}
	root := uint64(pages.Current().KeyRoot)
	intact = read(root)
	const countOffset, elementBytes, childOffset = 10, 16, 8
	lastElement := elementBytes * int(endian.LittleEndian.Uint16(intact[countOffset:])) // the header is as long as an element
	corrupt = read(endian.LittleEndian.Uint64(intact[lastElement+childOffset:]))
	endian.LittleEndian.PutUint64(corrupt, root)
	return int64(root) * int64(pages.PageSize), intact, corrupt
}

func overwrite(b *testing.B, path string, offset int64, content []byte) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	check(b, err)
	_, err = file.WriteAt(content, offset)
	check(b, err)
	check(b, file.Close())
}
