package harness

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Run is one run of the program: its ID, its lock, and the record of everything that it makes outside its own memory.
//
// The record lies in the state directory as RUNID.jsonl and is locked for as long as the process lives; the kernel drops
// the lock with the process, however that ends. So a record whose lock is free belongs to a dead run, and only such a run
// is ever swept without being named.
type Run struct {
	id      string
	workDir string
	// These are those of RunConfig.
	faultyDisks, slowNetwork bool

	mu     sync.Mutex
	record *os.File // opened under a hidden name; path is where it lies now
	path   string
	marker *os.File // of the work folder; locked like the record
}

// RunConfig says where a run keeps its record and its working files.
type RunConfig struct {
	ID       string // from NewRunID; drawn if empty
	StateDir string // holds the records of all runs of this user; created if missing
	WorkDir  string // the run's own folder; must not exist yet
	Runtime  string // the name of the runtime that will run members, which is the one to sweep after it
	Engine   Engine // the engine on which that runtime runs them; see EngineOf
	// FaultyDisks has the runtime make disks that can be made to misbehave. They are slower.
	FaultyDisks bool
	// SlowNetwork has the runtime make a network between members that can be slowed down.
	SlowNetwork bool
}

// NewRunID draws an ID for a run: eight hexadecimal digits from crypto/rand.
func NewRunID() string {
	var random [4]byte
	rand.Read(random[:]) // never fails: crypto/rand ends the program instead
	return hex.EncodeToString(random[:])
}

const recordSuffix = ".jsonl"

// recordHead is the first line of a record, recordItem every other line.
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

type recordItem struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// NewRun opens a run: it draws an ID, makes the work folder and takes the lock. The caller closes it.
func NewRun(cfg RunConfig) (run *Run, err error) {
	id := cmp.Or(cfg.ID, NewRunID())
	workDir, err := filepath.Abs(cfg.WorkDir)
	if err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	if err := os.MkdirAll(cfg.StateDir, 0o700); err != nil {
		return nil, fmt.Errorf("open run: make state directory: %w", err)
	}
	record, err := newRecord(cfg.StateDir, recordHead{
		Run: id, PID: os.Getpid(), Started: time.Now(), WorkDir: workDir, Runtime: cfg.Runtime, Engine: cfg.Engine,
		WorkDirBytes: []byte(workDir),
	})
	if err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	run = &Run{
		id: id, faultyDisks: cfg.FaultyDisks, slowNetwork: cfg.SlowNetwork, workDir: workDir, record: record,
		path: filepath.Join(cfg.StateDir, id+recordSuffix),
	}
	if run.marker, err = makeWorkDir(workDir, id); err != nil {
		return nil, errors.Join(fmt.Errorf("open run: %w", err), run.removeRecord())
	}
	return run, nil
}

// newRecord writes the record under a hidden name and locks it before anybody can see it, so that no sweep takes a run that
// is just being born for a dead one.
func newRecord(stateDir string, head recordHead) (*os.File, error) {
	final := filepath.Join(stateDir, head.Run+recordSuffix)
	hidden := filepath.Join(stateDir, "."+head.Run)
	record, err := os.OpenFile(hidden, os.O_CREATE|os.O_EXCL|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write run record: %w", err)
	}
	err = errors.Join(unix.Flock(int(record.Fd()), unix.LOCK_EX|unix.LOCK_NB), json.NewEncoder(record).Encode(head))
	if err == nil {
		err = os.Rename(hidden, final)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("write run record: %w", err), record.Close(), os.Remove(hidden))
	}
	return record, nil
}

// ID returns the run's ID: eight hexadecimal digits that label everything the run makes.
func (r *Run) ID() string { return r.id }

// WorkDir returns the run's own folder, which only this user may enter.
func (r *Run) WorkDir() string { return r.workDir }

// Note records that the run is about to make something outside this process: a container, a network, a process. It must be
// called before the thing exists.
func (r *Run) Note(kind, name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := json.NewEncoder(r.record).Encode(recordItem{Kind: kind, Name: name}); err != nil {
		return fmt.Errorf("note %s %s in run record: %w", kind, name, err)
	}
	return nil
}

// Close ends the run: the record goes, and the work folder too unless keepWork is set. The caller has removed everything
// else before.
func (r *Run) Close(keepWork bool) error {
	var err error
	if keepWork {
		err = os.Remove(r.marker.Name())
	} else {
		err = RemoveWork(r.workDir, r.id)
	}
	return errors.Join(err, r.marker.Close(), r.removeRecord())
}

// Leave ends the run if something could not be removed: it only releases the lock, so that a later sweep finds the
// record and removes the rest. With keepWork that sweep leaves the work folder alone.
func (r *Run) Leave(keepWork bool) error {
	var err error
	if keepWork { // a folder without the marker is never removed
		err = os.Remove(r.marker.Name())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(err, r.marker.Close(), r.record.Close())
}

func (r *Run) removeRecord() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(os.Remove(r.path), r.record.Close())
}

// DeadRun is a run whose process is gone but whose record is still there. The holder of a DeadRun holds its lock.
type DeadRun struct {
	ID      string
	WorkDir string
	Runtime string   // the name of the runtime that ran its members; "docker" if the record does not say
	Engine  Engine   // on which that runtime ran them; zero if it has none, or the record does not say
	Things  []string // what the run noted, as "kind name"
	// Noted is when the run last noted something, which was before the thing came into being.
	Noted  time.Time
	record *os.File
	path   string
}

// DeadRuns returns the runs in this state directory whose process is gone, each locked for the caller, who must Bury or
// Release every one. Records of living runs are passed over.
func DeadRuns(stateDir string) ([]*DeadRun, error) {
	entries, err := os.ReadDir(stateDir) // not Glob: people's paths hold brackets
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list run records: %w", err)
	}
	var dead []*DeadRun
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), recordSuffix) {
			continue
		}
		run, err := openDead(filepath.Join(stateDir, entry.Name()))
		if errors.Is(err, unix.EWOULDBLOCK) || errors.Is(err, fs.ErrNotExist) {
			continue // alive, or swept by somebody else in this moment
		}
		if err != nil {
			for _, run := range dead {
				err = errors.Join(err, run.Release())
			}
			return nil, fmt.Errorf("list run records: %w", err)
		}
		dead = append(dead, run)
	}
	return dead, nil
}

// DeadIDs names the runs in this state directory whose process is gone, and leaves them as they are.
func DeadIDs(stateDir string) ([]string, error) {
	dead, err := DeadRuns(stateDir)
	ids := []string{}
	for _, run := range dead {
		ids = append(ids, run.ID)
		err = errors.Join(err, run.Release())
	}
	return ids, err
}

// LivingIDs names the runs in this state directory whose process is there, or whose record somebody holds just now.
func LivingIDs(stateDir string) ([]string, error) {
	entries, err := os.ReadDir(stateDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list run records: %w", err)
	}
	dead, err := DeadIDs(stateDir)
	living := []string{}
	for _, entry := range entries {
		id, isRecord := strings.CutSuffix(entry.Name(), recordSuffix)
		if !isRecord || slices.Contains(dead, id) {
			continue
		}
		if _, gone := os.Stat(filepath.Join(stateDir, entry.Name())); gone == nil { // it has not been buried meanwhile
			living = append(living, id)
		}
	}
	return living, err
}

// HasRecord tells whether a run has a record in this state directory.
func HasRecord(stateDir, id string) bool {
	_, err := os.Stat(filepath.Join(stateDir, id+recordSuffix))
	return err == nil
}

func openDead(path string) (*DeadRun, error) {
	record, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(record.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(err, record.Close())
	}
	if _, err := os.Stat(path); err != nil { // buried between open and lock
		return nil, errors.Join(err, record.Close())
	}
	run := &DeadRun{
		ID: strings.TrimSuffix(filepath.Base(path), recordSuffix), record: record, path: path,
		Runtime: "docker", // as long as there was no other, records did not name it
	}
	lines := bufio.NewScanner(record)
	for first := true; lines.Scan(); first = false {
		var line struct {
			recordHead
			recordItem
		}
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			continue // the line that was being written when the run died
		}
		if first {
			run.WorkDir = cmp.Or(string(line.WorkDirBytes), line.WorkDir)
			run.Runtime = cmp.Or(line.Runtime, run.Runtime)
			run.Engine = line.Engine
			continue
		}
		run.Things = append(run.Things, line.Kind+" "+line.Name)
	}
	info, err := record.Stat()
	if err == nil {
		run.Noted = info.ModTime()
	}
	return run, errors.Join(lines.Err(), err)
}

// Bury removes the dead run's work folder and its record, once everything else that it left is gone.
func (d *DeadRun) Bury() error {
	if err := RemoveWork(d.WorkDir, d.ID); err != nil {
		return errors.Join(fmt.Errorf("bury run %s: %w", d.ID, err), d.Release())
	}
	return errors.Join(os.Remove(d.path), d.record.Close())
}

// Release gives up the lock and leaves the record for a later sweep.
func (d *DeadRun) Release() error { return d.record.Close() }

// FaultyDisks tells whether disks of this run must be able to misbehave.
func (r *Run) FaultyDisks() bool { return r.faultyDisks }

// SlowNetwork tells whether the network between members of this run must be one that can be slowed down.
func (r *Run) SlowNetwork() bool { return r.slowNetwork }
