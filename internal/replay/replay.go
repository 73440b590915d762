// Package replay recovers the writes that came after a backup from the members' write-ahead logs (WALs).
//
// It proves that the WALs continue the backup, has a temporary etcd apply their entries, and saves the result as an ordinary snapshot. It
// only reads its inputs.
package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The ways in which the sources can fall short of the target.
var (
	// ErrGap means that entries between the backup and the target are in none of the WALs.
	ErrGap = errors.New("the WAL has a gap")
	// ErrCorrupt means that a record that is needed cannot be read.
	ErrCorrupt = errors.New("the WAL is corrupt")
	// ErrForeign means that a WAL belongs to a different cluster, or to the other side of a restore.
	ErrForeign = errors.New("the sources do not belong together")
	// ErrShort means that the WALs end before the requested revision.
	ErrShort = errors.New("the WAL ends before that revision")
)

// ErrNoWAL means that an argument contains no WAL.
var ErrNoWAL = errors.New("there is no WAL")

// IsFailure reports whether an error proves that the sources cannot yield the target, rather than that the replay could not run.
func IsFailure(err error) bool {
	return recovery.ProvedBad(err) ||
		slices.ContainsFunc([]error{ErrGap, ErrCorrupt, ErrForeign, ErrShort}, func(failure error) bool { return errors.Is(err, failure) })
}

// Etcd specifies the binaries that apply the entries. They are started under the names etcd and etcdutl.
type Etcd struct {
	Etcd    string
	Etcdutl string
	Version string // such as "3.6.8"
}

// Options describes a replay.
type Options struct {
	// Paths are a backup or a directory of backups, followed by data directories, WAL directories or archives of them. If the first path
	// has a WAL too, the base is a member's own database, or else the empty one.
	Paths []string
	// Output is the snapshot to create. If it is empty, the deletions are listed instead.
	Output string
	// Before is the first revision that must not be applied, or 0.
	Before int64
	// IncludeUncommitted applies the entries at the end of the log even if the cluster may have discarded them.
	IncludeUncommitted bool
	// MaxBytes limits the extracted size of an archive.
	MaxBytes int64
	Etcd     Etcd
	Worker   offline.Worker
	// Progress receives the current step. It must not be nil.
	Progress func(step string)
}

// Result describes a replay. After an error, the fields that were known by then are set.
type Result struct {
	// File is the snapshot that was written.
	File string `json:"file,omitempty"`
	// Base is the backup that the entries were applied to. It is empty if they were applied from the cluster's first entry.
	Base         string `json:"base,omitempty"`
	BaseRevision int64  `json:"baseRevision"`
	WALs         []WAL  `json:"wals"`
	// Revision is the last revision that was recovered, and Entries is the number of Raft entries that were applied.
	Revision int64 `json:"revision"`
	Entries  int   `json:"entries"`
	// Complete is set if the sources prove that the result has every acknowledged write, up to Options.Before if that is set. Otherwise,
	// Doubt says why they do not.
	Complete bool   `json:"complete"`
	Doubt    string `json:"doubt,omitempty"`
	// InDoubt is the number of entries that the cluster may have either committed or discarded. They were applied if IncludesDoubtful is set.
	InDoubt          int  `json:"inDoubt"`
	IncludesDoubtful bool `json:"includesDoubtful,omitempty"`
	// BeforeRevision is the highest value of --before-revision that works, if the target could not be reached.
	BeforeRevision int64 `json:"beforeRevision,omitempty"`
	// Deletions lists the largest deletions in the order of their revisions, and SmallerDeletions counts the rest. From and To are the
	// times of the first and last Kubernetes heartbeat. Only a listing sets these fields.
	Deletions        []Deletion `json:"deletions,omitempty"`
	SmallerDeletions int        `json:"smallerDeletions,omitempty"`
	From             time.Time  `json:"from,omitzero"`
	To               time.Time  `json:"to,omitzero"`
	Warnings         []string   `json:"warnings,omitempty"`
}

// WAL describes one source of entries.
type WAL struct {
	Path       string            `json:"path"`
	Member     identity.MemberID `json:"member"`
	FirstIndex uint64            `json:"firstIndex"`
	LastIndex  uint64            `json:"lastIndex"`
	Running    bool              `json:"running,omitempty"`
	Corrupt    bool              `json:"corrupt,omitempty"`
}

// replay is the state of one call to Run.
type replay struct {
	Options
	scratch  string
	sources  []*source
	warnings []string
}

// Run replays the WALs. Unless it succeeds, it leaves no file.
func Run(ctx context.Context, o Options) (result Result, err error) {
	r := &replay{Options: o}
	parent := os.TempDir()
	if o.Output != "" {
		if _, err := os.Lstat(o.Output); err == nil {
			return result, existsError(o.Output)
		}
		parent = filepath.Dir(o.Output) // the temporary directory may be small, or in memory
	}
	var removeScratch func() error
	if r.scratch, removeScratch, err = newScratch(parent); err != nil {
		return result, err
	}
	defer func() {
		for _, s := range r.sources {
			result.WALs = append(result.WALs, WAL{
				Path: s.name, Member: s.Member, FirstIndex: s.First(), LastIndex: s.Last().Index, Running: s.Running, Corrupt: len(s.Damage) > 0,
			})
			s.Close()
		}
		result.Warnings = r.warnings
		err = errors.Join(err, removeScratch())
	}()
	firstHasWAL, err := r.openSources(ctx)
	if err != nil {
		return result, err
	}
	b, entries, err := r.chooseBase(ctx, firstHasWAL)
	if err != nil {
		return result, err
	}
	result.Base = b.name
	result.BaseRevision = b.source.RestorePoint
	return result, r.run(ctx, b, entries, &result)
}

// run applies the chain to the base, and lists or saves the outcome.
func (r *replay) run(ctx context.Context, b *base, c chain, result *Result) error {
	if _, err := recovery.CheckVersion(b.source.ClusterVersion, r.Etcd.Version); err != nil {
		return err
	}
	links := c.committed
	// The deletion that the user is looking for may be a running cluster's last write. A listing that falls short omits the tail, because
	// its error says what can be saved.
	listsAll := r.Output == "" && r.Before == 0 && c.stop == nil
	if c.doubt == "" || r.IncludeUncommitted || listsAll {
		links = slices.Concat(c.committed, c.tail)
	}
	done, err := r.apply(ctx, b, links)
	if err != nil {
		return err
	}
	result.Revision = done.revision
	result.Entries = done.entries
	reached := r.Before > 0 && done.revision == r.Before-1
	usesTail := len(c.tail) > 0 && done.position.Index >= c.tail[0].first
	if result.Complete = c.doubt == "" || reached && !usesTail; !result.Complete {
		result.Doubt = c.doubt
		result.IncludesDoubtful = usesTail
		for _, l := range c.tail {
			result.InDoubt += int(l.last - l.first + 1)
		}
	}
	r.warn(b, done)
	if r.Output == "" {
		err = useDatabase(done.database, false, func(tx *bolt.Tx) error { return listDeletions(ctx, tx, result) })
	}
	switch {
	case err != nil:
		return err
	case !reached && (c.stop != nil || r.Before > 0):
		result.Complete = false
		result.BeforeRevision = done.revision + 1
		return shortError(c, result)
	case r.Output == "":
		return nil
	}
	if err := r.save(ctx, b, done); err != nil {
		return err
	}
	result.File = r.Output
	return nil
}

// shortError explains why the target was not reached, and what can be recovered instead.
func shortError(c chain, result *Result) error {
	reason := c.stop
	if reason == nil {
		reason = ErrShort
	}
	if result.InDoubt > 0 && !result.IncludesDoubtful {
		reason = fmt.Errorf("%w. --include-uncommitted would apply %s", reason, english.Plural(result.InDoubt, "more entry", "more entries"))
	}
	return fmt.Errorf("%w.\nTo recover everything up to revision %d, use --before-revision %d", reason, result.Revision, result.BeforeRevision)
}

// warn records what the user must know although the replay works.
func (r *replay) warn(b *base, done applied) {
	if !b.isEmpty() && !b.source.Hashed() {
		r.warnings = append(r.warnings, shell.Path(b.name)+" has no checksum, so a corrupt value in it cannot be detected")
	}
	if n := done.cluster.v2Writes; n > 0 {
		r.warnings = append(r.warnings, english.Plural(n, "write", "")+
			" through the v2 API could not be recovered, because a snapshot has no v2 data")
	}
}

// save writes the follower's database as a snapshot of the real cluster.
func (r *replay) save(ctx context.Context, b *base, done applied) error {
	r.Progress("saving " + shell.Path(r.Output))
	storageVersion := b.source.StorageVersion
	if done.cluster.version != b.cluster.version {
		storageVersion = storageVersionOf(done.cluster.version)
	}
	path := filepath.Join(r.scratch, "snapshot.db")
	err := useDatabase(done.database, true, func(tx *bolt.Tx) error {
		return restoreIdentity(tx, done.cluster, done.position, storageVersion)
	})
	if err == nil {
		err = useDatabase(done.database, false, func(tx *bolt.Tx) error { return writeSnapshot(tx, path) })
	}
	if err != nil {
		return fmt.Errorf("save the snapshot: %w", err)
	}
	peeked, err := offline.Peek(ctx, r.Worker, []string{path})
	if err != nil {
		return err
	}
	if got := peeked[0]; got.RestorePoint != done.revision || got.RaftIndex != done.position.Index {
		return fmt.Errorf("the snapshot has revision %d and Raft index %d instead of %d and %d",
			got.RestorePoint, got.RaftIndex, done.revision, done.position.Index)
	}
	return publish(path, r.Output)
}
