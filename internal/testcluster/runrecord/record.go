// Package runrecord records the external resources of each run, so that a later run can remove those of a run that was killed.
//
// A record is the file RUNID.jsonl in the state directory. It stays locked while the process is running, and the kernel releases the lock
// however the process exits. An unlocked record therefore belongs to a dead run. Only dead runs are cleaned up automatically.
package runrecord

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
)

const recordSuffix = ".jsonl"

// Engine identifies a container engine or Kubernetes cluster. It converts to harness.Engine.
type Engine struct {
	ID   string `json:"id,omitempty"`
	Host string `json:"host"`
}

// Run describes the run that a record belongs to.
type Run struct {
	ID      string
	WorkDir string
	Runtime string // name of the runtime that runs the members
	Engine  Engine // the engine that the runtime uses; zero if there is none
}

// recordHead is the first line of a run record.
type recordHead struct {
	Run     string    `json:"run"`
	PID     int       `json:"pid"`
	Started time.Time `json:"started"`
	WorkDir string    `json:"workDir"`
	Runtime string    `json:"runtime,omitempty"`
	Engine  Engine    `json:"engine,omitzero"`
	// WorkDirBytes is the exact WorkDir: a JSON string cannot hold a path that is not valid UTF-8. Older records do not have it.
	WorkDirBytes []byte `json:"workDirBytes,omitempty"`
}

// recordItem is any later line of a run record. It identifies one resource.
type recordItem struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// Record is the locked record of a running process. It is safe for concurrent use.
type Record struct {
	mu   sync.Mutex
	file *os.File // opened under a temporary name, so use path instead of file.Name
	path string
}

// Create creates the state directory if necessary, and the run's record. It writes and locks the record under a hidden name before renaming
// it, so that a concurrent cleanup cannot mistake a starting run for a dead one. The caller must call Remove or Release.
func Create(stateDir string, run Run) (*Record, error) {
	if err := os.MkdirAll(stateDir, 0o700); err != nil {
		return nil, fmt.Errorf("create state directory: %w", err)
	}
	final := filepath.Join(stateDir, run.ID+recordSuffix)
	hidden := filepath.Join(stateDir, "."+run.ID)
	file, err := os.OpenFile(hidden, os.O_CREATE|os.O_EXCL|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write run record: %w", err)
	}
	err = errors.Join(filelock.Try(file), json.NewEncoder(file).Encode(recordHead{
		Run:          run.ID,
		PID:          os.Getpid(),
		Started:      time.Now(),
		WorkDir:      run.WorkDir,
		Runtime:      run.Runtime,
		Engine:       run.Engine,
		WorkDirBytes: []byte(run.WorkDir),
	}))
	if err == nil {
		err = os.Rename(hidden, final)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("write run record: %w", err), file.Close(), os.Remove(hidden))
	}
	return &Record{file: file, path: final}, nil
}

// Note records an external resource. It must be called before the resource is created.
func (r *Record) Note(kind, name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := json.NewEncoder(r.file).Encode(recordItem{Kind: kind, Name: name}); err != nil {
		return fmt.Errorf("record %s %s for cleanup: %w", kind, name, err)
	}
	return nil
}

// Remove deletes and unlocks the record.
func (r *Record) Remove() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(os.Remove(r.path), r.file.Close())
}

// Release unlocks the record and keeps it for a later cleanup.
func (r *Record) Release() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.file.Close()
}
