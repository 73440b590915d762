// Package replay recovers the writes that came after a backup from the members' write-ahead logs (WALs).
//
// It chooses the database that the WALs continue farthest, has a temporary etcd apply their entries, checks the result against the other
// databases, and saves it as an ordinary snapshot. If no intact database will do, it looks for one in the pages of the corrupt ones.
// It only reads its inputs.
//
// Package wal is the only reader of WALs, and package memberfiles combines a WAL with its member's databases. A replay has these steps:
//
//  1. choose selects the base without I/O. Every other intact database that the replay passes is a witness.
//  2. settle audits a base that has no checksum, and turns to package salvage if no intact base reaches the end of the WAL.
//  3. chain.go chains the entries that follow the base.
//  4. etcdutl restores the base as one of two members, and follower.go plays the other: it sends the entries as a Raft leader would, and
//     reads the progress from the metrics. Unlike a WAL written for that member, this needs no restart to limit the memory or to stop at a
//     revision. cluster.go applies the entries that change the members or the cluster version, so that the temporary member never learns
//     the real addresses.
//  5. At each witness's index, the replay notes its own revision. It compares the live keys before a compaction can remove them
//     (witness.go).
package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/scratch"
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
	// ErrDiffers means that the result differs from a database at the same index.
	ErrDiffers = errors.New("the result differs")
	// ErrShort means that the WALs end before the requested revision.
	ErrShort = errors.New("the WAL ends before that revision")
)

// ErrNoWAL means that an argument contains no WAL.
var ErrNoWAL = errors.New("there is no WAL")

// ErrUnknownDatabase means that Options.Ignore lists a database that is not among the sources.
var ErrUnknownDatabase = errors.New("the database to ignore is not among the sources")

// IsFailure reports whether an error proves that the sources cannot yield the target, rather than that the replay could not run.
func IsFailure(err error) bool {
	failures := []error{ErrGap, ErrCorrupt, ErrForeign, ErrDiffers, ErrShort, ErrHoles, salvage.ErrUnproven}
	return recovery.ProvedBad(err) || slices.ContainsFunc(failures, func(failure error) bool { return errors.Is(err, failure) })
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
	// is a member's directory too, the base is one of the members' databases or the empty one.
	Paths []string
	// Ignore lists databases that must serve neither as the base nor as a witness, by the names that Result and errors use.
	Ignore []string
	// Output is the snapshot to create. If it is empty, the deletions are listed instead.
	Output string
	// Prefix makes a listing show every change to the keys that start with it, instead of the deletions.
	Prefix string
	// Before is the first revision that must not be applied, or 0.
	Before int64
	// IncludeUncommitted applies the entries at the end of the log even if the cluster may have discarded them.
	IncludeUncommitted bool
	// KeepHistory keeps the records that compactions would remove from Output.
	KeepHistory bool
	// IsSameCluster says that the backup is known to be from the WALs' cluster, so that they need not share a write with it.
	IsSameCluster bool
	// Observe, if not nil, receives each entry of the kind wal.OtherRequest that is applied, in order.
	Observe func(wal.Entry)
	// AllowMissingKeys saves a result even if the keys of some revisions are lost.
	AllowMissingKeys bool
	// Force uses a database even if it contradicts itself or its WAL.
	Force bool
	// OptionalBackup makes the backup only one more candidate for the base, and skips members' arguments that have no usable files.
	OptionalBackup bool
	// MaxBytes limits the extracted size of an archive.
	MaxBytes int64
	Etcd     Etcd
	Worker   offline.Worker
	// StateDir is where the temporary directory is recorded for Clean, and where the holes of snapshots are. It may be empty.
	StateDir string
	// Program and Flags are the command that runs etcd-drill and the flags for Etcd and MaxBytes, which a Remedy repeats.
	Program string
	Flags   []string
	// Progress receives the current step. It must not be nil.
	Progress func(step string)
}

// replay is the state of one call to Run.
type replay struct {
	Options
	scratch string
	// backup is the first path, if that is a backup or a directory of backups.
	backup string
	// named is the backup that was chosen from it. If that is nil, noBackup says why.
	named    *base
	noBackup error
	empty    *base
	sources  []*source
	// databases holds the members' intact databases, and laterBackups the backups that only serve as witnesses.
	databases    []*base
	laterBackups []*base
	traces       []trace
	// corrupt holds the databases whose pages may still be of use, and pages those that have been opened.
	corrupt []corruptFile
	pages   []*dbpages.File
	// salvaged is the base from those pages, or nil. intact is the plan that it has replaced, or nil.
	salvaged    *base
	intact      *plan
	hasSalvaged bool
	// noSalvage is why the pages have yielded no base, or nil.
	noSalvage error
	// seen holds the names of all databases and backups, and skipped the reasons why some cannot be used.
	seen    []string
	skipped []error
	// unusable lists the arguments that OptionalBackup has skipped.
	unusable []string
	// refusedRevision is the highest revision of an intact backup that the WALs provably do not continue.
	refusedRevision int64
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
	if r.scratch, removeScratch, err = scratch.New(scratch.Replay, parent, o.StateDir); err != nil {
		return result, err
	}
	defer func() {
		for _, s := range r.sources {
			result.WALs = append(result.WALs, WAL{
				Path: s.name, Member: s.Member, FirstIndex: s.First(), LastIndex: s.Last().Index, Running: s.Running, Corrupt: len(s.Damage) > 0,
			})
			s.Close()
		}
		for _, file := range r.pages {
			file.Close()
		}
		err = errors.Join(err, removeScratch())
	}()
	watched, stopWatching := diskspace.Watch(ctx, filepath.Dir(r.scratch))
	defer stopWatching()
	err = r.run(watched, &result)
	if cause := context.Cause(watched); err != nil && errors.Is(cause, diskspace.ErrLow) {
		err = cause
	}
	if errors.Is(err, diskspace.ErrLow) {
		remedy := "Free up space, or save the file on a different file system"
		if r.isListing() {
			remedy = "Free up space, or set $TMPDIR to a directory on a different file system"
		}
		err = problem.Next(err, "%s", remedy)
	}
	return result, err
}

func (o Options) isListing() bool { return o.Output == "" }

// run chooses the sources, applies the entries, and lists or saves the outcome.
func (r *replay) run(ctx context.Context, result *Result) error {
	if err := diskspace.Check(filepath.Dir(r.scratch), 2*wal.FileBytes); err != nil {
		return err
	}
	if err := r.openMembers(ctx); err != nil {
		return err
	}
	if err := r.readBases(ctx); err != nil {
		return err
	}
	for {
		*result = Result{}
		c, err := r.settle(ctx)
		if err == nil {
			err = r.carryOut(ctx, c, result)
		}
		if !r.dropFailedBase(ctx, err) {
			return err
		}
	}
}

// settle returns the choice once its bases have been audited, and the corrupt databases have been searched if that can help.
func (r *replay) settle(ctx context.Context) (c choice, err error) {
	for hasChanged := true; hasChanged && err == nil; {
		if c = r.choose(); r.OptionalBackup {
			if c, err = r.reconsider(ctx, c); err != nil {
				return c, err
			}
		}
		if hasChanged, err = r.auditBases(ctx, c); err == nil && !hasChanged {
			hasChanged, err = r.salvageIfShort(ctx, c)
		}
	}
	return c, err
}

// dropFailedBase stops using the base that is to blame for an error. It reports whether there is one.
func (r *replay) dropFailedBase(ctx context.Context, err error) bool {
	crashed, hasCrashed := errors.AsType[crashError](err)
	if refuted, ok := errors.AsType[refutedError](err); ok && r.salvaged != nil {
		r.abandonSalvage(refuted.error)
		return true
	}
	if !hasCrashed || crashed.base != r.salvaged && !slices.Contains(r.databases, crashed.base) {
		return false
	}
	// The database is to blame if etcd works without it.
	if _, err := r.try(ctx, plan{base: r.empty, cluster: newCluster()}, nil, false); err != nil {
		return false
	}
	if crashed.base == r.salvaged {
		r.abandonSalvage(crashed.error)
	} else {
		r.ruleOut(crashed.base, crashed.error)
	}
	return true
}

// carryOut applies the chosen plan, and lists or saves the outcome.
func (r *replay) carryOut(ctx context.Context, c choice, result *Result) error {
	if c.chosen.refusal != nil {
		return r.refuse(ctx, c, result)
	}
	result.Base = c.chosen.base.name
	result.BaseRevision = c.chosen.base.source.RestorePoint
	a, err := r.try(ctx, c.chosen, r.witnesses(), r.isListing() || r.KeepHistory)
	if err != nil {
		return err
	}
	if a.zeros, err = r.findZeroPages(ctx, a); err != nil {
		return err
	}
	r.describe(a, result)
	if c.note != "" {
		result.Warnings = append(result.Warnings, c.note)
	}
	if len(a.differing()) > 0 {
		return r.fail(ctx, a, c.other, result)
	}
	if r.isListing() {
		if err := useDatabase(a.database, false, func(tx *bolt.Tx) error { return list(ctx, tx, r.Prefix, result) }); err != nil {
			return err
		}
	}
	switch {
	case !a.hasReached(r.Before) && (a.stop != nil || r.Before > 0):
		result.Complete = false
		result.BeforeRevision = a.revision + 1
		return r.fail(ctx, a, c.other, result)
	case r.isListing():
		return nil
	case len(a.base.holes) > 0 && !r.AllowMissingKeys:
		return r.refuseHoles(ctx, a, result)
	}
	if err := r.save(ctx, a, result); err != nil {
		return err
	}
	result.File = r.Output
	return nil
}

// readBases reads the rest of what the choice of the sources depends on.
func (r *replay) readBases(ctx context.Context) (err error) {
	r.empty, err = r.emptyBase()
	for _, b := range r.databases {
		err = errors.Join(err, b.findOverlap(r.sources, r.IsSameCluster))
	}
	if err != nil {
		return err
	}
	if r.seen = append(r.seen, r.backup); r.backup != "" && !r.ignores(r.backup) {
		if r.named, r.noBackup = r.chooseBackup(ctx); r.noBackup != nil && !rulesOutBackup(r.noBackup) {
			return r.noBackup
		}
		r.keepCorruptBackup()
	}
	for _, name := range r.Ignore {
		if !slices.ContainsFunc(r.seen, Options{Ignore: []string{name}}.ignores) {
			return problem.Next(fmt.Errorf("%w: %s", ErrUnknownDatabase, shell.Path(name)), "Specify it as the output of replay does")
		}
	}
	return nil
}

// choose calls the function choose, and adds the reasons why databases were ruled out before.
func (r *replay) choose() choice {
	if r.salvaged != nil && r.salvaged.isBackup {
		return choose(r.salvaged, nil, r.sources, r.Before)
	}
	c := choose(r.named, r.ownBases(), r.sources, r.Before)
	switch {
	case r.noBackup != nil && c.chosen.refusal == nil:
		return choice{chosen: plan{refusal: r.noBackup}, other: &c.chosen}
	case r.noBackup != nil:
		c.chosen.refusal = errors.Join(r.noBackup, r.noSalvage)
	case r.named == nil && c.chosen.refusal != nil: // say why neither a member's database nor a WAL alone will do
		c.chosen.refusal = errors.Join(append(r.skipped, c.chosen.refusal)...)
	}
	return c
}

// ownBases returns the bases that need no backup.
func (r *replay) ownBases() []*base {
	bases := append([]*base{r.empty}, slices.DeleteFunc(slices.Clone(r.databases), func(b *base) bool { return r.ignores(b.name) })...)
	if r.salvaged != nil {
		bases = append(bases, r.salvaged)
	}
	return bases
}

// witnesses returns the databases against which a result may be checked.
func (r *replay) witnesses() []*base {
	return slices.DeleteFunc(slices.Concat(r.databases, r.laterBackups), func(b *base) bool { return r.ignores(b.name) })
}

// save writes the follower's database as a snapshot of the real cluster.
func (r *replay) save(ctx context.Context, done attempt, result *Result) error {
	b := done.base
	r.Progress("saving " + shell.Path(r.Output))
	storageVersion := b.source.StorageVersion
	if done.final.version != b.cluster.version {
		storageVersion = storageVersionOf(done.final.version)
	}
	path := filepath.Join(r.scratch, "snapshot.db")
	err := useDatabase(done.database, true, func(tx *bolt.Tx) error {
		return errors.Join(done.dropPlaceholders(tx), restoreIdentity(tx, done.final, done.position, storageVersion))
	})
	if err == nil {
		err = useDatabase(done.database, false, func(tx *bolt.Tx) error {
			if err := diskspace.Check(filepath.Dir(r.scratch), uint64(tx.Size())); err != nil {
				return err
			}
			return writeSnapshot(tx, path)
		})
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
	if len(b.holes) > 0 {
		if err := r.recordHoles(path, b.holes); err != nil { // that must not block somebody's only copy
			result.Warnings = append(result.Warnings, fmt.Sprintf("later commands cannot report the missing keys (%v)", err))
		}
	}
	return publish(path, r.Output)
}
