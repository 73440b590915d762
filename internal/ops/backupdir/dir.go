// Package backupdir manages the directory into which the backup command saves snapshots. The process may be killed at any time without
// losing a backup.
//
// A snapshot is saved to Dir.Partial, and gets its final name only after it has been verified. Each file has a record in a hidden
// subdirectory. A file is deleted only if its record still describes it, so nothing that a user or another tool has written is touched.
// An unverified snapshot without a record is never deleted either.
package backupdir

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// stateDir holds the lock, the records and the partial snapshot. A search for backups skips hidden directories.
const stateDir = ".etcd-drill"

// Dir is a backup directory that is locked against other jobs. Some network file systems enforce the lock only on each host, so a job
// must not harm one that runs at the same time.
type Dir struct {
	path string
	lock *os.File
	// job starts the names of this job's temporary files. lockScope is the part of it that all jobs have whose lock excludes this one.
	job       string
	lockScope string
	// CountKeys returns the number of keys without a lease in a snapshot that was not verified. Simulations replace it.
	CountKeys func(path string) (int64, error)
	// beforeChange is called before each change to the directory. Tests use it to simulate failures and kills.
	beforeChange func() error
}

// Open creates the directory if necessary, and waits until no other job is using it. It calls waiting if it has to wait.
func Open(ctx context.Context, path string, waiting func()) (*Dir, error) {
	if err := os.MkdirAll(filepath.Join(path, stateDir), 0o700); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(filepath.Join(path, stateDir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	hasWaited := false
	err = await.Until(ctx, await.Condition{Name: "another backup job", Interval: 200 * time.Millisecond}, func(context.Context) error {
		err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err != nil && !errors.Is(err, unix.EWOULDBLOCK):
			return await.Permanent(&fs.PathError{Op: "lock", Path: lock.Name(), Err: err})
		case err != nil && !hasWaited:
			hasWaited = true
			waiting()
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	scope := scopeOf(lock)
	return &Dir{
		path:         path,
		lock:         lock,
		job:          scope + rand.Text()[:12],
		lockScope:    scope,
		CountKeys:    dbpages.CountUnleasedKeys,
		beforeChange: func() error { return nil },
	}, nil
}

// Close releases the lock.
func (d *Dir) Close() error {
	if isAbsent(d.Partial()) {
		_ = d.remove(d.statePath(d.job + sourceSuffix)) // a later job removes it otherwise
	}
	return d.lock.Close()
}

// Partial returns the path to which this job saves its snapshot. Call Expect first.
func (d *Dir) Partial() string { return d.statePath(d.job + partSuffix) }

func (d *Dir) statePath(name string) string { return filepath.Join(d.path, stateDir, name) }

// ErrChanged means that the file at Partial is not the one that was verified.
var ErrChanged = errors.New("the snapshot has changed since it was verified")

// CheckDigest returns ErrChanged unless the file at Partial has the given SHA-256 digest, in hexadecimal.
func (d *Dir) CheckDigest(want string) error {
	file, err := os.Open(d.Partial())
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return err
	}
	if hex.EncodeToString(hash.Sum(nil)) != want {
		return ErrChanged
	}
	return nil
}

// Commit gives the verified snapshot at Partial its final name, and returns its path. If it is Rewound, the last backup before it
// is kept like one before a drop in keys.
func (d *Dir) Commit(b Backup) (string, error) {
	records, err := d.records(verified)
	if err != nil {
		return "", err
	}
	records = records.of(b.Source)
	next := record{Backup: b, Sequence: records.lastSequence() + 1, kind: verified}
	if len(records) > 0 { // the new backup may be gone before any job prunes
		if err := d.markDrop(&records[0], next); err != nil {
			return "", err
		}
	}
	if last := records.lastCurrent(); b.Rewound && last.path != "" {
		last.KeysAfter = new(last.keysOf(next))
		last.RevisionAfter = b.Revision
		if err := d.write(d.recordPath(last), last); err != nil {
			return "", err
		}
	}
	return d.store(d.Partial(), next)
}

// store moves a snapshot to a new name, and writes its record. A record without a kind is not written.
func (d *Dir) store(partial string, r record) (_ string, err error) {
	if r.Checksum, err = readChecksum(partial); err != nil {
		return "", err
	}
	suffix := unverifiedSuffix
	if r.kind == verified {
		suffix = r.Source.Cluster.String()
	}
	if r.path, err = d.claimName(r.Time, suffix); err != nil {
		return "", err
	}
	defer d.release(r.path)
	// The record comes first, because a record without its file is harmless.
	if r.kind != "" {
		if err := d.write(d.recordPath(r), r); err != nil {
			return "", err
		}
	}
	if err := d.rename(partial, r.path); err != nil {
		return "", err
	}
	return r.path, nil
}

// rename moves a file durably.
func (d *Dir) rename(from, to string) error {
	if err := d.beforeChange(); err != nil {
		return err
	}
	if err := sync(from); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return sync(filepath.Dir(to))
}

// remove removes a file, unless another job has just done so.
func (d *Dir) remove(path string) error {
	if err := d.beforeChange(); err != nil {
		return err
	}
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func sync(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// hasValidChecksum reports whether a file ends with the SHA-256 hash of the rest, as a snapshot does.
func hasValidChecksum(path string, size int64) (bool, error) {
	if size <= sha256.Size {
		return false, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close() //nolint:errcheck // read-only
	hash := sha256.New()
	if _, err := io.CopyN(hash, file, size-sha256.Size); err != nil {
		return false, err
	}
	checksum, err := bounded.ReadAll(file, bounded.Text)
	return bytes.Equal(checksum, hash.Sum(nil)), err
}

// readChecksum returns the end of a snapshot, which identifies its content.
func readChecksum(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only
	if _, err := file.Seek(-sha256.Size, io.SeekEnd); err != nil {
		return nil, err
	}
	return bounded.ReadAll(file, bounded.Text)
}
