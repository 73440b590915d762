// Package artifacts reads and writes the folder that a run leaves: its event log, its evidence and its report.
package artifacts

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Folder is a drill folder. Its methods return the paths of its files. Folders are 0700 and files 0600.
type Folder string

// ErrNotEmpty marks a drill folder that contains something.
var ErrNotEmpty = errors.New("the folder is not empty")

// Make makes the folder of a new run and its event log. notify, if set, is called with every event.
func Make(path string, notify func(Event)) (Folder, *Events, error) {
	folder := Folder(path)
	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return folder, nil, err
	}
	if len(entries) > 0 {
		return folder, nil, fmt.Errorf("%w: %s contains %q; name another folder with --out, or empty it", ErrNotEmpty, folder, entries[0].Name())
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return folder, nil, err
	}
	log, err := os.OpenFile(folder.Events(), os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return folder, nil, err
	}
	return folder, &Events{Out: log, Notify: notify}, nil
}

// Manifest is the spec and the software of the drill.
func (f Folder) Manifest() string { return filepath.Join(string(f), "drill.json") }

// Events is the event log.
func (f Folder) Events() string { return filepath.Join(string(f), "events.jsonl") }

// Ledger is the ledger of the load.
func (f Folder) Ledger() string { return filepath.Join(string(f), "ledger.jsonl") }

// RunbookLog is what the runbook of the user printed.
func (f Folder) RunbookLog() string { return filepath.Join(string(f), "runbook.log") }

// BackupLog is what the backup command of the user printed.
func (f Folder) BackupLog() string { return filepath.Join(string(f), "backup.log") }
func (f Folder) lost() string      { return filepath.Join(string(f), "lost.jsonl") }

// Plan is the commands of the restore.
func (f Folder) Plan() string { return filepath.Join(string(f), "plan.txt") }

// Interrupted is what became of each leftover of an interrupted recovery.
func (f Folder) Interrupted() string { return filepath.Join(string(f), "interrupted.json") }

// Evidence is the evidence that is judged.
func (f Folder) Evidence() string { return filepath.Join(string(f), "evidence.json") }
func (f Folder) verdict() string  { return filepath.Join(string(f), "verdict.json") }
func (f Folder) report() string   { return filepath.Join(string(f), "report.json") }

// APIServerLog is what a kube-apiserver printed.
func (f Folder) APIServerLog() string { return filepath.Join(string(f), "kube-apiserver.log") }

// junit is the report for pipelines.
func (f Folder) junit() string { return filepath.Join(string(f), "junit.xml") }

// page is the report for people.
func (f Folder) page() string { return filepath.Join(string(f), "report.html") }

// Comparison is the result of a comparison.
func (f Folder) Comparison() string { return filepath.Join(string(f), "comparison.json") }

// Source describes the backup.
func (f Folder) Source() string { return filepath.Join(string(f), "source", "source.json") }

// Backup is the backup file; it goes with the drill unless it is to be kept.
func (f Folder) Backup() string { return filepath.Join(string(f), "source", "backup.db") }

// Shows returns the files with the history and keyspace of a member, or of the source.
func (f Folder) Shows(who string) (history, keyspace string) {
	return f.fileOf(who, "history.jsonl"), f.fileOf(who, "keyspace.jsonl")
}

// fileOf is a file about a member, or about the source.
func (f Folder) fileOf(who, name string) string {
	if who == SourceName {
		return filepath.Join(string(f), "source", name)
	}
	return filepath.Join(string(f), "members", who, name)
}

// LeasesOf is the leases of a member or of the source.
func (f Folder) LeasesOf(who string) string { return f.fileOf(who, "leases.jsonl") }

// State is the other data of a member.
func (f Folder) State(who string) string { return f.fileOf(who, "state.json") }

// EtcdLog is the log of a member.
func (f Folder) EtcdLog(node string) string { return f.fileOf(node, "etcd.log") }

// Routes holds a folder for each recovery of a comparison.
func (f Folder) Routes() string { return filepath.Join(string(f), "routes") }

// Route is the folder of one recovery of a comparison.
func (f Folder) Route(name string) Folder { return Folder(filepath.Join(f.Routes(), name)) }

// Used holds the evidence of the use of the recovered cluster.
func (f Folder) Used() Folder { return Folder(filepath.Join(string(f), "used")) }

// Work is the folder of the run, with data directories. It goes with the drill unless it is to be kept.
func (f Folder) Work() string { return filepath.Join(string(f), "work") }

// SourceName stands for the source where a member is named, and BaseName for what the cluster held before the load.
const (
	SourceName = ""
	BaseName   = "before"
)

// Opener returns a function that opens the file for every reading of a stream.
func Opener(path string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return os.Open(path) }
}

// History returns the stored history of a member, or of the source.
func (f Folder) History(who string) ledger.Stream[ledger.Record] {
	history, _ := f.Shows(who)
	return ledger.ReadRecords(Opener(history))
}

func (f Folder) leases(who string) ledger.Stream[ledger.Lease] {
	return ledger.ReadLeases(Opener(f.LeasesOf(who)))
}

// Keyspace returns the stored keys of a member, or of the source.
func (f Folder) Keyspace(who string) ledger.Stream[ledger.KeyValue] {
	_, keyspace := f.Shows(who)
	return ledger.ReadPairs(Opener(keyspace))
}

// Create makes a file of the drill folder, and the folder it lies in.
func Create(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
}

// Exists reports whether the run directory exists.
func (f Folder) Exists() bool { return exists(string(f)) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
