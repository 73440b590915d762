package worker

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// check is the worker's part of offline.Check.
func check(task CheckTask, lg *zap.Logger) (*recovery.Source, error) {
	source, err := copySource(task.Source, task.Copy)
	if err != nil {
		return nil, err
	}
	if !source.Hashed() {
		source.Warnings = append(source.Warnings, recovery.NoChecksum)
	}
	err = viewDatabase(task.Copy, func(tx *bolt.Tx) error {
		if err := checkPages(tx); err != nil {
			return err
		}
		if err := describe(tx, source); err != nil {
			return err
		}
		if task.Canary != "" {
			if err := readCanary(tx, task.Canary, source); err != nil {
				return err
			}
		}
		readLog(tx, source, lg)
		if task.Digests == "" {
			return nil
		}
		return writeDigests(tx, task.Digests)
	})
	if err != nil {
		return nil, blame(source.Path, err)
	}
	if source.StorageVersion == "" { // etcd 3.6 has no v2 API
		source.V2Keys = v2Keys(source.Path)
	}
	return source, nil
}

// checkPages has bbolt check every page. The first inconsistency is the error.
func checkPages(tx *bolt.Tx) (first error) {
	for err := range tx.Check() {
		if first == nil {
			first = fmt.Errorf("%w: %w", recovery.ErrBadStructure, err)
		}
	}
	return first
}

// lockWithin is how long another process may hold the lock of a database that is to be read. blob.HeldOpen takes it for a moment.
const lockWithin = time.Second

// viewDatabase opens a database read-only. One that a process holds open for writing is an error. Nothing is written, so a panic is the
// fault of the content.
func viewDatabase(path string, view func(*bolt.Tx) error) error {
	err := survive(func() error {
		db, err := bolt.Open(path, 0o400, &bolt.Options{ReadOnly: true, Timeout: lockWithin})
		if errors.Is(err, bolterrors.ErrTimeout) {
			return fmt.Errorf("open %s: a process holds it open: %w", path, err)
		}
		if exitcause.Exhausted(err) {
			return fmt.Errorf("open %s: %w", path, err)
		}
		if err != nil {
			return fmt.Errorf("%w: open: %w", recovery.ErrBadStructure, err)
		}
		return errors.Join(db.View(view), db.Close())
	})
	if errors.Is(err, errPanicked) {
		return fmt.Errorf("%w: %w", recovery.ErrBadStructure, err)
	}
	return err
}

// blame makes a recovery.SourceError of what was found inside a source; other errors, such as a full disk, stay what they are.
func blame(path string, err error) error {
	if errors.Is(err, recovery.ErrNotBackup) {
		return &recovery.SourceError{Path: path, Fault: recovery.ErrNotBackup, Why: "a bbolt database without the buckets of etcd"}
	}
	if !errors.Is(err, recovery.ErrBadStructure) {
		return err
	}
	return &recovery.SourceError{Path: path, Fault: recovery.ErrBadStructure, Cause: err}
}

// describe fills in what the content of the database says.
func describe(tx *bolt.Tx, source *recovery.Source) error {
	finished, scheduled, err := compactions(tx)
	if err != nil {
		return err
	}
	state, err := stateOf(tx)
	if err != nil {
		return err
	}
	source.Compacted = max(finished, scheduled)
	source.RaftIndex = number(tx.Bucket(schema.Meta.Name()).Get(schema.MetaConsistentIndexKeyName))
	source.StorageVersion, source.ClusterVersion = state.StorageVersion, state.ClusterVersion
	source.AuthEnabled, source.Alarms, source.Members = state.Auth.Enabled, state.Alarms, state.Members
	source.DowngradeTo = state.DowngradeTo
	found := survey{Source: source, finished: finished, signs: distributionSigns(state.Members), now: time.Now()}
	if err := forEachRecord(tx, found.take); err != nil {
		return err
	}
	source.RestorePoint = max(source.LastRecord, source.Compacted, 1)
	source.Keys = max(found.live, 0)
	if finished != scheduled { // a compaction that was cut short may have taken any part of what it was to take
		live, err := liveKeys(tx)
		if err != nil {
			return err
		}
		source.Keys = int64(len(live))
	}
	if source.ServerToken = source.ServerToken && source.Kubernetes; source.ServerToken {
		source.Distribution = "k3s"
	}
	if source.Heartbeat = found.heartbeats.agreed(); found.heartbeats.stopped() {
		source.Warnings = append(source.Warnings, fmt.Sprintf("Kubernetes uses this etcd no more: %d writes followed its last heartbeat, of %s",
			found.heartbeats.since, source.Heartbeat.Format("2 January 2006 15:04 MST")))
		source.Heartbeat = time.Time{} // it does not tell the age
	}
	for _, member := range state.Members {
		if member.Learner && member.Name != "" { // one without a name never started
			source.Warnings = append(source.Warnings, member.Name+" was a learner, and a restore makes it a voting member")
		}
	}
	if found.gap > 0 {
		source.Warnings = append(source.Warnings, fmt.Sprintf("revision %d, above the compaction point, is missing: "+
			"the file was copied while etcd wrote to it, or was not written by etcd", found.gap))
	}
	return nil
}

// survey fills in what the records of a source say. ServerToken then tells whether there is a key at which k3s and RKE2 keep their CA keys.
type survey struct {
	*recovery.Source
	finished int64 // compaction
	signs    map[string]string
	now      time.Time

	live       int64 // keys
	gap        int64 // the first revision above the compaction point that has no record, although a later one has; 0 if none
	heartbeats heartbeats
}

func (s *survey) take(r rawRecord) error {
	main := r.rev.Main
	if due := max(s.LastRecord, s.Compacted, 1) + 1; s.gap == 0 && main > due { // no record has revision 1, with which a store begins
		s.gap = due
	}
	switch { // the keys at the compaction point are the puts that it has left
	case len(r.kv.Key) == 0: // the placeholder of a bumped revision
		s.BumpedFrom, s.BumpedTo = s.LastRecord, main
	case main > s.finished && r.tombstone:
		s.live--
	case main <= s.finished && !r.tombstone, main > s.finished && r.kv.Version == 1:
		s.live++
	}
	s.Records++
	s.LastRecord = max(s.LastRecord, main)
	s.Kubernetes = s.Kubernetes || fromAPIServer(r.kv.Value)
	s.Encrypted = s.Encrypted || bytes.HasPrefix(r.kv.Value, []byte(encryptedMark))
	s.ServerToken = s.ServerToken || bytes.HasPrefix(r.kv.Key, []byte("/bootstrap/"))
	s.Distribution = cmp.Or(s.signs[string(r.kv.Key)], s.Distribution)
	s.heartbeats.take(r.kv.Key, r.kv.Value, s.now)
	return nil
}

// liveKeys returns the keys that are there. It holds all of them in memory.
func liveKeys(tx *bolt.Tx) (map[string]bool, error) {
	live := map[string]bool{}
	err := forEachRecord(tx, func(r rawRecord) error {
		if r.tombstone {
			delete(live, string(r.kv.Key))
		} else if len(r.kv.Key) > 0 { // a record without a key is the placeholder of a bumped revision
			live[string(r.kv.Key)] = true
		}
		return nil
	})
	return live, err
}

// compactions returns the revisions of the finished and of the scheduled compaction; 0 where there was none.
func compactions(tx *bolt.Tx) (finished, scheduled int64, err error) {
	meta := tx.Bucket(schema.Meta.Name())
	if meta == nil {
		return 0, 0, missingMeta(tx.DB().Path())
	}
	at := func(name []byte) int64 {
		stored := meta.Get(name)
		if stored == nil {
			return 0
		}
		return mvcc.BytesToRev(stored).Main // panics on nonsense, see survive
	}
	return at(schema.FinishedCompactKeyName), at(schema.ScheduledCompactKeyName), nil
}

// missingMeta tells the database of another program from a torn copy of etcd's: that one still has the pages of the missing bucket.
func missingMeta(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read only
	mark := schema.MetaConsistentIndexKeyName
	part := make([]byte, 1<<20)
	for at := int64(0); ; at += int64(len(part) - len(mark)) { // parts overlap, so that none cuts the mark
		n, err := file.ReadAt(part, at)
		if bytes.Contains(part[:n], mark) {
			return fmt.Errorf("%w: no bucket %q", recovery.ErrBadStructure, schema.Meta.Name())
		}
		if errors.Is(err, io.EOF) {
			return recovery.ErrNotBackup
		}
		if err != nil {
			return err
		}
	}
}

// compactionPoint returns the higher of the two, see recovery.Source.Compacted.
func compactionPoint(tx *bolt.Tx) (int64, error) {
	finished, scheduled, err := compactions(tx)
	return max(finished, scheduled), err
}
