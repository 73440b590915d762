// Package memberfiles describes the files of one etcd member: its database, the Raft snapshots and its WAL. Every command that judges a
// data directory uses this description, so that they agree.
//
// It answers two separate questions: whether etcd would start on the files, and how far they can be recovered.
package memberfiles

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Layout specifies a member's directories. Either may be empty or missing.
type Layout struct {
	// SnapDir is member/snap in the data directory.
	SnapDir string
	WALDir  string
}

// At returns the layout for etcd's --data-dir and --wal-dir, of which the second may be empty.
func At(dataDir, walDir string) Layout {
	if dataDir == "" {
		return Layout{WALDir: walDir}
	}
	return Layout{SnapDir: filepath.Join(dataDir, "member", "snap"), WALDir: cmp.Or(walDir, filepath.Join(dataDir, "member", "wal"))}
}

// Locate returns the layout of a data directory, a member directory or a WAL directory. ok is false if dir has no WAL and no database.
func Locate(dir string) (_ Layout, ok bool) {
	layouts := []Layout{
		At(dir, ""),
		{SnapDir: filepath.Join(dir, "snap"), WALDir: filepath.Join(dir, "wal")},
		{SnapDir: filepath.Join(filepath.Dir(filepath.Clean(dir)), "snap"), WALDir: filepath.Clean(dir)},
	}
	if _, err := os.Stat(layouts[0].SnapDir); err == nil { // the restore command keeps a separate WAL next to the member directory
		layouts[1].SnapDir = layouts[0].SnapDir
	}
	for _, l := range layouts {
		if l.HasWAL() {
			return l, true
		}
	}
	for _, l := range layouts[:2] {
		if _, err := os.Stat(l.DB()); err == nil {
			return l, true
		}
	}
	return Layout{}, false
}

// Around returns the layout of the data directory that a database is in. ok is false if its path shows that it is in none.
func Around(database string) (_ Layout, ok bool) {
	memberDir, ok := strings.CutSuffix(filepath.ToSlash(database), "/snap/db")
	return Layout{SnapDir: filepath.Dir(database), WALDir: filepath.Join(memberDir, "wal")}, ok
}

// DB returns the path of the database.
func (l Layout) DB() string { return filepath.Join(l.SnapDir, "db") }

// HasWAL reports whether the WAL directory can be read and has a WAL file.
func (l Layout) HasWAL() bool {
	names, _ := wal.Files(l.WALDir) // Read reports the error
	return len(names) > 0
}

// Database is a database file. Unless Err is nil, Source has only what a glance at the file shows, which may be nothing.
type Database struct {
	recovery.Source
	Err error
	// Suspicion describes a sign of lost keys that an intact database can have too, or is empty.
	Suspicion string
}

// IsIntact reports whether the database has been examined and no damage was found. A changed value goes undetected, because the file has no
// checksum, and so do some lost writes.
func (d *Database) IsIntact() bool { return d != nil && d.Err == nil }

// IsCorrupt reports whether the file has proved not to be a valid database.
func (d *Database) IsCorrupt() bool {
	return d != nil && (recovery.ProvedBad(d.Err) || errors.Is(d.Err, recovery.ErrNotBackup))
}

// ErrNotExamined is the error of a database that has not been read.
var ErrNotExamined = errors.New("the database has not been examined")

// Examiner verifies a database, as offline.Examine does.
type Examiner func(path string) (recovery.Source, error)

// Files describes a member's files.
type Files struct {
	Layout
	// WAL is nil if there is none.
	WAL *wal.Log
	// Database is nil if there is none.
	Database *Database
	// Received holds the databases that a leader has sent with a Raft snapshot and that etcd has not installed, by the snapshot's index.
	Received map[uint64]*Database

	// snapshots holds the paths of the Raft snapshot files.
	snapshots map[wal.Position]string
}

// Read describes a member's files. Missing and corrupt files are not an error. Databases are examined and audited only if examine is not
// nil and the member is not running. The caller must call Close.
func Read(layout Layout, examine Examiner) (*Files, error) {
	f := &Files{Layout: layout, Received: map[uint64]*Database{}, snapshots: map[wal.Position]string{}}
	var err error
	if f.WAL, err = wal.Open(layout.WALDir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	open := func(path string) *Database {
		d := &Database{Err: ErrNotExamined}
		if examine != nil && !f.IsRunning() {
			d.Source, d.Err = examine(path)
		}
		if d.Path = path; d.Err == nil {
			f.Audit(d, path)
		}
		return d
	}
	entries, err := os.ReadDir(layout.SnapDir)
	if errors.Is(err, fs.ErrPermission) { // the WAL is still usable
		f.Database = &Database{Path: layout.DB(), Err: err}
	}
	for _, entry := range entries {
		path := filepath.Join(layout.SnapDir, entry.Name())
		var p wal.Position
		switch name := entry.Name(); {
		case name == "db":
			f.Database = open(path)
		case strings.HasSuffix(name, ".snap.db") && scans(name, "%16x.snap.db", &p.Index):
			f.Received[p.Index] = open(path)
		case strings.HasSuffix(name, ".snap") && scans(name, "%16x-%16x.snap", &p.Term, &p.Index):
			f.snapshots[p] = path
		}
	}
	return f, nil
}

func scans(name, format string, numbers ...any) bool {
	_, err := fmt.Sscanf(name, format, numbers...)
	return err == nil
}

// Close releases the WAL's files.
func (f *Files) Close() {
	if f.WAL != nil {
		f.WAL.Close()
	}
}

// IsRunning reports whether a process had locked the WAL.
func (f *Files) IsRunning() bool { return f.WAL != nil && f.WAL.Running }

// Version returns the last cluster version that the files record, such as "3.6.0", or "" if they record none.
func (f *Files) Version() string {
	if logged := f.LoggedVersion(); logged != "" || f.Database == nil {
		return logged
	}
	return f.Database.ClusterVersion
}

// LoggedVersion returns a cluster version that only the WAL records, or "".
func (f *Files) LoggedVersion() string {
	if f.WAL == nil || f.Database.IsIntact() && f.WAL.VersionIndex <= f.Database.RaftIndex {
		return ""
	}
	return f.WAL.Version
}

// startSnapshot returns the Raft snapshot from which etcd 3.5 would start: the newest valid file that the WAL, if there is one, records. It
// returns zero values if there is none.
func (f *Files) startSnapshot() (wal.Position, []byte) {
	candidates := slices.SortedFunc(maps.Keys(f.snapshots), func(a, b wal.Position) int { return cmp.Compare(a.Index, b.Index) })
	if f.WAL != nil {
		candidates = f.WAL.Startup.Snapshots
	}
	for _, p := range slices.Backward(candidates) {
		if data := f.snapshotData(p); len(data) > 0 {
			return p, data
		}
	}
	return wal.Position{}, nil
}

// snapshotData returns the raftpb.Snapshot in a snapshot file, or nil if the file is missing or corrupt.
func (f *Files) snapshotData(p wal.Position) []byte {
	content, _ := bounded.ReadFile(f.snapshots[p], bounded.Record) // etcd skips an unreadable file too
	data := protofield.First(content, 2).Bytes
	if crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) != uint32(protofield.First(content, 1).Varint) {
		return nil
	}
	return data
}
