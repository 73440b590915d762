package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/backups/intake"
	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// base is a verified database. The entries are applied to one base, and the others are witnesses against which the result is checked.
type base struct {
	// name is the database as the user knows it. It is empty for the database that precedes the cluster's first entry.
	name string
	// argument selects this database if it is the command's first argument.
	argument string
	// isBackup is set if the user has specified it as the backup, or its directory.
	isBackup bool
	// own is the WAL in the same data directory, or nil.
	own *source
	// received and dir are set for a backup. dir has its extracted files.
	received intake.Received
	dir      string

	source    recovery.Source
	position  wal.Position // of the last entry that it contains; the term is 0 for etcd 3.4
	cluster   *cluster
	newestPut record // its revision is 0 if there is none
	overlap   overlap

	// proof is set if the database has been rebuilt from the pages of the file that name refers to.
	proof *salvage.Base
	// holes lists the revisions whose keys the database may lack.
	holes []holes.Range
	// isAudited is set once a database without a checksum has been checked against the WAL. If that has not confirmed it, doubt says why.
	isAudited bool
	doubt     string
	// isForced is set if the database is used despite an objection.
	isForced bool
	// suspicion is a sign of lost keys that an intact database can have too, or is empty.
	suspicion string
}

func (b *base) isEmpty() bool { return b.name == "" }

// read fills in what the database says about its place in the log.
func (b *base) read() (err error) {
	if b.source.Path, err = filepath.Abs(b.source.Path); err != nil { // etcdutl runs in a different directory
		return err
	}
	b.cluster = newCluster()
	return useDatabase(b.source.Path, false, func(tx *bolt.Tx) error { return readBase(tx, b) })
}

// emptyBase returns the base that precedes the cluster's first entry.
func (r *replay) emptyBase() (*base, error) {
	b := &base{cluster: newCluster(), source: recovery.Source{Path: filepath.Join(r.scratch, "empty.db"), RestorePoint: 1}}
	return b, createEmptyDatabase(b.source.Path)
}

// errTooNew means that a backup already contains the revision before which the replay must stop.
var errTooNew = errors.New("no backup precedes that revision")

func tooNewError(name string, revision int64) error {
	return problem.Next(fmt.Errorf("%w: %s is already at revision %d", errTooNew, shell.Path(name), revision),
		"Specify an older backup")
}

// rulesOutBackup reports whether an error concerns only one backup.
func rulesOutBackup(err error) bool {
	return IsFailure(err) || errors.As(err, new(*recovery.SourceError)) || errors.Is(err, errTooNew)
}

// chooseBackup returns the newest backup that the WALs continue and that precedes the target. For a listing, it returns the oldest instead,
// because any revision since then can be recovered. Verifying a backup is expensive, so it reads no more of them than it must.
func (r *replay) chooseBackup(ctx context.Context) (*base, error) {
	backups := slices.DeleteFunc(intake.Backups(ctx, r.backup), func(b *intake.Backup) bool {
		r.seen = append(r.seen, b.Name)
		return r.ignores(b.Name)
	})
	// If only the modification time shows a backup's age, copying may have changed the order.
	mayBeMisordered := slices.ContainsFunc(backups, func(b *intake.Backup) bool {
		return b.SavedSource == intake.FromModified || b.Saved.IsZero()
	})
	if r.isListing() {
		slices.Reverse(backups)
	}
	var best *base
	var failures []error
	for _, backup := range backups {
		b, err := r.readBackup(ctx, backup.Name)
		var p plan
		if err == nil {
			p = planFor(b, r.sources, r.Before)
			if err = p.refusal; errors.Is(err, ErrForeign) {
				r.refusedRevision = max(r.refusedRevision, b.source.RestorePoint)
			}
		}
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err != nil && !rulesOutBackup(err):
			return nil, err
		case err != nil:
			failures = append(failures, errors.Join(err, filetree.RemoveAll(b.dir)))
			continue
		}
		if best != nil {
			if p.reach() <= planFor(best, r.sources, r.Before).reach() {
				best, b = b, best
			}
			if err := filetree.RemoveAll(best.dir); err != nil {
				return nil, err
			}
		}
		best = b
		if r.endsSearch(p, mayBeMisordered) {
			break
		}
	}
	if best == nil {
		return nil, r.noBackupError(failures)
	}
	for _, failure := range failures {
		if !errors.Is(failure, errTooNew) {
			r.skipped = append(r.skipped, fmt.Errorf("a backup was skipped: %w", failure))
		}
	}
	if r.isListing() || mayBeMisordered || len(failures) > 0 {
		return best, r.addLaterBackup(ctx, best, backups)
	}
	return best, nil
}

// endsSearch reports whether no further backup can be better than the one in a usable plan.
func (r *replay) endsSearch(p plan, mayBeMisordered bool) bool {
	switch {
	case p.stop == nil:
		return true
	case r.isListing():
		return len(p.committed) > 0
	}
	return !mayBeMisordered
}

// noBackupError returns the reason why the newest backup that precedes the target cannot be used.
func (r *replay) noBackupError(failures []error) error {
	if len(failures) == 0 {
		return fmt.Errorf("%s is not a backup", shell.Path(r.backup))
	}
	if r.isListing() {
		slices.Reverse(failures)
	}
	if i := slices.IndexFunc(failures, func(err error) bool { return !errors.Is(err, errTooNew) }); i >= 0 {
		return failures[i]
	}
	return failures[len(failures)-1]
}

// addLaterBackup makes the farthest uncompressed backup of the same members a witness, if it comes after the chosen one.
func (r *replay) addLaterBackup(ctx context.Context, chosen *base, backups []*intake.Backup) error {
	var paths []string
	for _, backup := range backups {
		if info, err := os.Stat(backup.Name); err == nil && info.Mode().IsRegular() && backup.Name != chosen.name {
			paths = append(paths, backup.Name)
		}
	}
	peeked, err := offline.Peek(ctx, r.Worker, paths)
	if err != nil {
		return err
	}
	latest := chosen.source
	for _, p := range peeked {
		sharesMember := slices.ContainsFunc(r.sources, func(s *source) bool { return slices.Contains(p.MemberIDs(), s.Member) })
		precedesTarget := r.Before == 0 || p.RestorePoint < r.Before
		isLater := p.RaftIndex > latest.RaftIndex && p.RestorePoint >= latest.RestorePoint
		if sharesMember && precedesTarget && isLater {
			latest = p
		}
	}
	if latest.Path == chosen.source.Path {
		return nil
	}
	b, err := r.readBackup(ctx, latest.Path)
	switch {
	case rulesOutBackup(err):
		r.traces = append(r.traces, trace{name: latest.Path, revision: latest.RestorePoint})
	case err != nil:
		return err
	case planFor(b, r.sources, 0).refusal == nil: // otherwise, it is from the other side of a restore
		r.traces = append(r.traces, trace{name: b.name, revision: b.source.RestorePoint})
		r.laterBackups = append(r.laterBackups, b)
	}
	return nil
}

// readBackup extracts, verifies and reads a backup. The result is never nil, so that the caller can remove its directory.
func (r *replay) readBackup(ctx context.Context, name string) (b *base, err error) {
	r.Progress("checking " + shell.Path(name))
	b = &base{name: name, argument: name, isBackup: true}
	if b.dir, err = os.MkdirTemp(r.scratch, "backup-"); err != nil {
		return b, err
	}
	offer := intake.Offer{Path: name, Dir: b.dir, MaxBytes: r.MaxBytes, Worker: r.Worker, Command: "replay"}
	if b.received, err = intake.Receive(ctx, offer); err != nil {
		return b, err
	}
	if r.Before > 0 { // without the cost of a check
		peeked, err := offline.Peek(ctx, r.Worker, []string{b.received.Path})
		if err != nil {
			return b, err
		}
		if revision := peeked[0].RestorePoint; revision >= r.Before {
			return b, tooNewError(name, revision)
		}
	}
	b.source, err = b.received.Check(ctx, r.Worker, offline.InPlace())
	if objection := (&memberfiles.Database{Err: err}).Objection(); objection != "" && r.Force {
		b.override(objection)
		b.source, err = b.received.Check(ctx, r.Worker, offline.InPlace(), offline.AllowInconsistent())
	}
	if err != nil {
		return b, err
	}
	if b.holes, err = holes.Find(r.StateDir, b.source.SHA256); err != nil {
		return b, err
	}
	if i := slices.IndexFunc(r.databases, b.isCopyOf); i >= 0 {
		b.own = r.databases[i].own
	}
	if err := b.read(); err != nil {
		return b, err
	}
	return b, b.findOverlap(r.sources, r.IsSameCluster)
}

func (b *base) isCopyOf(other *base) bool {
	return !b.isEmpty() && b.source.SHA256 == other.source.SHA256
}

// ignores reports whether the user has excluded a database.
func (o Options) ignores(name string) bool {
	return slices.ContainsFunc(o.Ignore, func(ignored string) bool { return filepath.Clean(ignored) == filepath.Clean(name) })
}
