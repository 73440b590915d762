package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/wal"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/intake"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// base is the database to which the entries are applied.
type base struct {
	// name is the backup as the user knows it. It is empty if the replay starts with the cluster's first entry.
	name      string
	received  intake.Received
	source    recovery.Source
	position  wal.Position // of the last entry that it contains; the term is 0 for etcd 3.4
	cluster   *cluster
	newestPut record // its revision is 0 if there is none
}

func (b *base) isEmpty() bool { return b.name == "" }

// candidate is a backup that may serve as the base. Its path is empty for a start from the first entry.
type candidate struct {
	path, name string
	// isUndated is set if only the modification time shows the backup's age. Copying changes that time.
	isUndated bool
}

// candidates returns the possible bases, newest first.
func (r *replay) candidates(ctx context.Context, firstHasWAL bool) (candidates []candidate, err error) {
	if !firstHasWAL {
		for _, backup := range intake.Backups(ctx, r.Paths[0]) {
			isUndated := backup.SavedSource == intake.FromModified || backup.Saved.IsZero()
			candidates = append(candidates, candidate{path: backup.Name, name: backup.Name, isUndated: isUndated})
		}
		return candidates, context.Cause(ctx)
	}
	sources := slices.Clone(r.sources)
	slices.SortStableFunc(sources, func(a, b *source) int { return cmp.Compare(b.Commit, a.Commit) })
	for _, s := range sources {
		if s.database != "" {
			candidates = append(candidates, candidate{path: s.database, name: filepath.Join(s.name, "..", "snap", "db")})
		}
	}
	return append(candidates, candidate{}), nil
}

// errTooNew means that a backup already contains the revision before which the replay must stop.
var errTooNew = errors.New("no backup precedes that revision")

// chooseBase returns the newest base that the WALs continue and that precedes the target. For a listing, it returns the oldest instead,
// because any revision since then can be recovered.
func (r *replay) chooseBase(ctx context.Context, firstHasWAL bool) (*base, chain, error) {
	candidates, err := r.candidates(ctx, firstHasWAL)
	if err != nil {
		return nil, chain{}, err
	}
	if r.Output == "" {
		slices.Reverse(candidates)
	}
	b, entries, err := r.firstBase(ctx, candidates, firstHasWAL)
	fallsShort := errors.Is(err, ErrGap) || err == nil && entries.stop != nil
	mayBeMisordered := len(candidates) > 1 && slices.ContainsFunc(candidates, func(c candidate) bool { return c.isUndated })
	if r.Output == "" || !fallsShort || !mayBeMisordered {
		return b, entries, err
	}
	return r.farthestBase(ctx, candidates, err)
}

// farthestBase returns the base from which the WALs lead farthest. It may have to read every backup. If no backup is usable, it returns
// the given error.
func (r *replay) farthestBase(ctx context.Context, candidates []candidate, noBase error) (*base, chain, error) {
	best := candidates[0]
	var farthest uint64
	for _, c := range candidates {
		b, entries, err := r.tryBase(ctx, c)
		switch {
		case ctx.Err() != nil:
			return nil, chain{}, context.Cause(ctx)
		case rulesOutBackup(err):
			continue
		case err != nil || entries.stop == nil:
			return b, entries, err
		}
		if last := entries.committed[len(entries.committed)-1].last; last > farthest {
			best, farthest = c, last
		}
	}
	if farthest == 0 && noBase != nil {
		return nil, chain{}, noBase
	}
	return r.tryBase(ctx, best) // each attempt replaces the previous one's files
}

// rulesOutBackup reports whether an error of tryBase concerns only that candidate.
func rulesOutBackup(err error) bool {
	return IsFailure(err) || errors.As(err, new(*recovery.SourceError)) || errors.Is(err, errTooNew)
}

// firstBase returns the first candidate that the WALs continue.
func (r *replay) firstBase(ctx context.Context, candidates []candidate, firstHasWAL bool) (*base, chain, error) {
	var failures []error
	for _, c := range candidates {
		b, entries, err := r.tryBase(ctx, c)
		switch {
		case err == nil:
			for _, failure := range failures {
				if !errors.Is(failure, errTooNew) && (r.Output != "" || !errors.Is(failure, ErrGap)) {
					r.warnings = append(r.warnings, "a backup was skipped: "+failure.Error())
				}
			}
			return b, entries, nil
		case ctx.Err() != nil:
			return nil, chain{}, context.Cause(ctx)
		case !rulesOutBackup(err):
			return nil, chain{}, err
		}
		failures = append(failures, err)
		if r.Output != "" && !firstHasWAL && errors.Is(err, ErrGap) {
			break // the older backups have the same gap
		}
	}
	if r.Output == "" {
		slices.Reverse(failures)
	}
	if firstHasWAL { // say why neither the member's database nor its WAL alone will do
		return nil, chain{}, errors.Join(failures...)
	}
	if i := slices.IndexFunc(failures, func(err error) bool { return !errors.Is(err, errTooNew) }); i >= 0 {
		return nil, chain{}, failures[i]
	}
	if len(failures) == 0 {
		return nil, chain{}, fmt.Errorf("%s is not a backup", shell.Path(r.Paths[0]))
	}
	return nil, chain{}, failures[len(failures)-1]
}

// tryBase verifies a candidate, and checks that the WALs continue it.
func (r *replay) tryBase(ctx context.Context, c candidate) (*base, chain, error) {
	dir := filepath.Join(r.scratch, "base")
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return nil, chain{}, err
	}
	b := &base{name: c.name, cluster: newCluster(), source: recovery.Source{Path: filepath.Join(dir, "empty.db"), RestorePoint: 1}}
	var err error
	if b.isEmpty() {
		err = createEmptyDatabase(b.source.Path)
	} else {
		err = r.readBackup(ctx, b, intake.Offer{Path: c.path, Dir: dir, MaxBytes: r.MaxBytes, Worker: r.Worker, Command: "replay"})
	}
	if err != nil {
		return nil, chain{}, err
	}
	entries, err := buildChain(b, r.sources)
	if err == nil {
		err = checkContinuity(b, r.sources, entries)
	}
	if err == nil && entries.stop != nil && len(entries.committed) == 0 {
		err = entries.stop
	}
	return b, entries, err
}

// readBackup extracts, verifies and reads a backup.
func (r *replay) readBackup(ctx context.Context, b *base, offer intake.Offer) (err error) {
	r.Progress("checking " + shell.Path(b.name))
	if b.received, err = intake.Receive(ctx, offer); err != nil {
		return err
	}
	if r.Before > 0 { // without the cost of a check
		peeked, err := offline.Peek(ctx, r.Worker, []string{b.received.Path})
		if err != nil {
			return err
		}
		if revision := peeked[0].RestorePoint; revision >= r.Before {
			return fmt.Errorf("%w: %s is already at revision %d. Specify an older backup", errTooNew, shell.Path(b.name), revision)
		}
	}
	if b.source, err = b.received.Check(ctx, r.Worker, offline.InPlace()); err != nil {
		return err
	}
	return useDatabase(b.source.Path, false, func(tx *bolt.Tx) error { return readBase(tx, b) })
}
