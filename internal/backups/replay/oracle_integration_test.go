//go:build integration

package replay

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// oracle damages a copy of a recording, and derives from that damage what a replay must achieve. It decodes only undamaged files, and
// does so with etcd's own types.
type oracle struct {
	recording
	root string
	// given lists the members whose directories are in paths, which are the replay's arguments.
	given []string
	paths []string
	// origins maps each file to the undamaged one that it was copied from.
	origins map[string]string
	// damaged lists the changed files. altered marks the databases among them that may look intact, although bytes have changed.
	damaged []string
	altered map[string]bool

	// databases holds the undamaged databases, including those that were rolled back.
	databases []databaseState
	logs      []logState

	// notes describes the inputs, the damage and the results, for the comparison with a golden file.
	notes []string
}

type databaseState struct {
	index    uint64
	revision int64
}

// logState is the part of a member's WAL that precedes all damage.
type logState struct {
	// revisions maps the index of each entry to the revision that it creates, or to 0.
	revisions map[uint64]int64
	commit    uint64
}

func newOracle(t *testing.T, random *rand.Rand, r recording) *oracle {
	t.Helper()
	o := &oracle{recording: r, root: t.TempDir(), origins: map[string]string{}, altered: map[string]bool{}}
	if random.IntN(2) == 0 {
		content, err := os.ReadFile(filepath.Join(r.dir, "backup.db"))
		check(t, err)
		o.paths = append(o.paths, filepath.Join(o.root, "backup.db"))
		o.origins[o.paths[0]] = filepath.Join(r.dir, "backup.db")
		check(t, os.WriteFile(o.paths[0], content, 0o600))
	}
	for _, i := range random.Perm(len(r.Members))[:1+random.IntN(len(r.Members))] {
		dir := filepath.Join(o.root, r.Members[i])
		copyTree(t, filepath.Join(r.dir, "final", r.Members[i]), dir)
		o.given = append(o.given, r.Members[i])
		o.paths = append(o.paths, dir)
		for _, path := range filesIn(t, dir, "member/*/*") {
			o.origins[path] = filepath.Join(r.dir, "final", strings.TrimPrefix(path, o.root))
		}
	}
	o.note(t, "inputs: %v, cluster size %d, purged %t", o.paths, len(r.Members), r.IsPurged)
	for range random.IntN(3 + len(o.given)) {
		patterns := []string{"*/member/wal/*.wal", "*/member/wal/*.wal", "*/member/wal/*.wal", "*/member/snap/db", "*/member/snap/db",
			"*/member/snap/*.snap", "backup.db"}
		if files := filesIn(t, o.root, patterns[random.IntN(len(patterns))]); len(files) > 0 {
			o.damage(t, random, files[random.IntN(len(files))])
		}
	}
	for path, origin := range o.origins {
		if strings.HasSuffix(path, "db") && sameContent(t, path, origin) {
			o.databases = append(o.databases, readDatabaseState(t, origin))
		}
	}
	for _, member := range o.given {
		o.logs = append(o.logs, o.readLogState(t, member))
	}
	t.Logf("the backup has revision %d of %d; databases: %v", r.BackupRevision, r.Revision, o.databases)
	return o
}

// note logs a line and adds it to the notes, with relative paths.
func (o *oracle) note(t *testing.T, format string, args ...any) {
	t.Helper()
	line := strings.ReplaceAll(fmt.Sprintf(format, args...), o.root+"/", "")
	t.Log(line)
	o.notes = append(o.notes, line)
}

// contentOf returns nil for a missing file.
func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		check(t, err)
	}
	return content
}

func sameContent(t *testing.T, a, b string) bool {
	return bytes.Equal(contentOf(t, a), contentOf(t, b))
}

// damage changes one file.
func (o *oracle) damage(t *testing.T, random *rand.Rand, path string) {
	content := contentOf(t, path)
	used := usedBytes(content)
	if used == 0 {
		return
	}
	at := random.IntN(used)
	// Most of a WAL may be filler, and most of a database is unused pages.
	if records := recordEnds(contentOf(t, o.origins[path])); strings.HasSuffix(path, ".wal") {
		at = min(records[random.IntN(len(records))]-random.IntN(2)*random.IntN(24), used-1)
	} else if i := bytes.Index(content[at:], []byte("<revision")); i >= 0 && random.IntN(2) == 0 {
		at += i + random.IntN(10)
	}
	earlier := filepath.Join(o.dir, "earlier", strings.TrimPrefix(path, o.root))
	kinds := append(etcdtest.Damages(), "rolled back")
	kind := kinds[random.IntN(len(kinds))]
	if content = kind.Apply(random, content, at); kind == "rolled back" {
		if content = contentOf(t, earlier); content == nil {
			return
		}
		o.origins[path] = earlier
	}
	o.note(t, "damage: %s, %s (offset %d of %d)", path, kind, at, used)
	o.damaged = append(o.damaged, path)
	o.altered[path] = kind != "rolled back" && strings.HasSuffix(path, "/db")
	check(t, writeSparse(path, content))
	if kind == etcdtest.Missing && !strings.HasSuffix(path, "backup.db") { // a missing argument is a usage error
		check(t, os.Remove(path))
	}
}

func readDatabaseState(t *testing.T, path string) (state databaseState) {
	t.Helper()
	db, err := bolt.Open(path, 0o400, &bolt.Options{ReadOnly: true})
	check(t, err)
	check(t, errors.Join(db.View(func(tx *bolt.Tx) error {
		state.index = binary.BigEndian.Uint64(tx.Bucket([]byte("meta")).Get([]byte("consistent_index")))
		last, _ := tx.Bucket([]byte("key")).Cursor().Last()
		state.revision = int64(binary.BigEndian.Uint64(last))
		return nil
	}), db.Close()))
	return state
}

// readLogState decodes the records that the damage has left, from the first file that is present up to the first changed byte.
func (o *oracle) readLogState(t *testing.T, member string) logState {
	state := logState{revisions: map[uint64]int64{}}
	var paths []string
	for path := range o.origins {
		if strings.HasPrefix(path, filepath.Join(o.root, member)) && strings.HasSuffix(path, ".wal") {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	for _, path := range paths {
		original, content := contentOf(t, o.origins[path]), contentOf(t, path)
		if content == nil && len(state.revisions) == 0 {
			continue
		}
		start := 0
		for _, end := range recordEnds(original) {
			if end > len(content) || !bytes.Equal(original[start:end], content[start:end]) {
				return state
			}
			var record walpb.Record
			check(t, proto.Unmarshal(original[start+8:][:binary.LittleEndian.Uint32(original[start:])], &record))
			o.addRecord(t, &state, &record)
			start = end
		}
		if strings.HasPrefix(o.origins[path], filepath.Join(o.dir, "earlier")) && usedBytes(original) < len(original)-8 {
			break // a later file does not continue it
		}
	}
	return state
}

func (o *oracle) addRecord(t *testing.T, state *logState, record *walpb.Record) {
	const entryType, stateType = 2, 3
	switch record.GetType() {
	case entryType:
		var entry raftpb.Entry
		check(t, proto.Unmarshal(record.GetData(), &entry))
		state.revisions[entry.GetIndex()] = 0
		for revision := range o.States {
			if bytes.Contains(entry.GetData(), []byte(marker(revision))) {
				state.revisions[entry.GetIndex()] = revision
			}
		}
	case stateType:
		var hard raftpb.HardState
		check(t, proto.Unmarshal(record.GetData(), &hard))
		state.commit = max(state.commit, hard.GetCommit())
	}
}

// recoverable returns the last revision that is provably committed and contiguous with an undamaged base, or 0.
func (o *oracle) recoverable() (farthest int64) {
	for _, base := range append([]databaseState{{}}, o.databases...) {
		farthest = max(farthest, base.revision)
		for index := base.index + 1; ; index++ {
			i := slices.IndexFunc(o.logs, func(l logState) bool {
				_, exists := l.revisions[index]
				return exists && index <= l.commit
			})
			if i < 0 {
				break
			}
			farthest = max(farthest, o.logs[i].revisions[index])
		}
	}
	return farthest
}

// shownRevision returns the last revision that the undamaged parts of the inputs contain.
func (o *oracle) shownRevision() (shown int64) {
	for _, d := range o.databases {
		shown = max(shown, d.revision)
	}
	for _, l := range o.logs {
		for _, revision := range l.revisions {
			shown = max(shown, revision)
		}
	}
	return shown
}
