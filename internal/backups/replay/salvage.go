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

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// This file makes a base from the pages of corrupt databases. Package salvage decides what is proven.

// corruptFile is a database that cannot be used as it is. Only the names, the path and the WAL of its base are set.
type corruptFile struct {
	*base
	reason error
}

// skip records why a database cannot be used. It keeps a corrupt one for its pages.
func (r *replay) skip(b *base, reason error, isCorrupt bool) {
	reason = unusableError(b.name, reason)
	r.skipped = append(r.skipped, reason)
	if isCorrupt {
		r.corrupt = append(r.corrupt, corruptFile{base: b, reason: reason})
	}
}

// keepCorruptBackup keeps the backup for its pages if it is a corrupt copy of a database. A snapshot whose checksum is wrong has changed
// bytes, which no page reveals.
func (r *replay) keepCorruptBackup() {
	const sectorBytes = 512
	info, err := os.Stat(r.backup)
	if isCopy := err == nil && info.Mode().IsRegular() && info.Size()%sectorBytes == 0; isCopy && isCorruption(r.noBackup) {
		b := &base{name: r.backup, argument: r.backup, isBackup: true, source: recovery.Source{Path: r.backup}}
		r.corrupt = slices.Insert(r.corrupt, 0, corruptFile{base: b, reason: r.noBackup})
	}
}

func isCorruption(err error) bool {
	return recovery.ProvedBad(err) && !errors.Is(err, recovery.ErrV2Backup) || errors.Is(err, recovery.ErrNotBackup)
}

// salvageIfShort looks for a base in the corrupt databases, once, unless one of the plans reaches as far as that base would. It reports
// whether the choice must be made again.
func (r *replay) salvageIfShort(ctx context.Context, c choice) (hasChanged bool, err error) {
	corrupt := slices.DeleteFunc(slices.Clone(r.corrupt), func(f corruptFile) bool { return r.ignores(f.name) })
	log := longestLog(r.sources)
	reachesEnd := func(p plan) bool { return p.reach() >= log.Committed }
	if r.hasSalvaged || len(corrupt) == 0 || log.First == 0 {
		return false, nil
	}
	if slices.ContainsFunc(c.usable(), reachesEnd) {
		return false, nil
	}
	r.hasSalvaged = true
	if c.chosen.refusal == nil {
		r.intact = &c.chosen
	}
	r.salvaged, err = r.salvage(ctx, corrupt, log)
	if errors.Is(err, salvage.ErrUnproven) || errors.Is(err, dbpages.ErrUnreadable) {
		r.abandonSalvage(err)
		err = nil
	}
	return true, err
}

func (r *replay) abandonSalvage(reason error) {
	r.salvaged = nil
	if r.noSalvage = reason; !errors.Is(reason, salvage.ErrUnproven) {
		r.noSalvage = fmt.Errorf("%w: %w", salvage.ErrUnproven, reason)
	}
	r.skipped = append(r.skipped, r.noSalvage)
}

// longestLog returns the consecutive entries that reach farthest and, of those, start earliest. It is zero if there are none.
func longestLog(sources []*source) (longest salvage.Log) {
	for _, s := range sources {
		for _, index := range s.Ends() {
			if first, _ := s.Span(index); first != index {
				continue
			}
			log := logOf(buildChain(wal.Position{Index: index - 1}, sources))
			if log.Committed > longest.Committed || log.Committed == longest.Committed && log.First < longest.First {
				longest = log
			}
		}
	}
	return longest
}

// logOf returns a chain's entries. It is zero if none is committed.
func logOf(c chain) salvage.Log {
	if len(c.committed) == 0 {
		return salvage.Log{}
	}
	links := slices.Concat(c.committed, c.tail)
	return salvage.Log{
		First:     links[0].first,
		Committed: c.committed[len(c.committed)-1].last,
		Last:      links[len(links)-1].last,
		Each:      func(visit func(wal.Entry) error) error { return each(links, visit) },
		Term: func(index uint64) uint64 {
			return links[slices.IndexFunc(links, func(l link) bool { return index <= l.last })].source.Term(index)
		},
	}
}

func (r *replay) salvage(ctx context.Context, corrupt []corruptFile, log salvage.Log) (*base, error) {
	origins := map[*dbpages.File]*base{}
	var unreadable error
	for _, f := range corrupt {
		r.Progress("searching the pages of " + shell.Path(f.name))
		file, err := dbpages.Open(f.source.Path)
		if err != nil {
			unreadable = cmp.Or(unreadable, fmt.Errorf("%w: %w", salvage.ErrUnproven, err))
			continue
		}
		r.pages = append(r.pages, file)
		origins[file] = f.base
	}
	if len(r.pages) == 0 {
		return nil, unreadable
	}
	proven, err := salvage.Prove(ctx, r.pages, log)
	if err != nil {
		return nil, err
	}
	origin := origins[proven.File]
	b, err := r.writeBase(ctx, origin, proven, "salvaged.db")
	if err != nil {
		return nil, err
	}
	b.proof = proven
	b.holes = proven.Holes
	r.traces = append(r.traces, trace{name: origin.name, revision: proven.NewestRevision})
	return b, nil
}

// writeBase writes an earlier state of a database to a temporary file, and verifies that like any other base.
func (r *replay) writeBase(ctx context.Context, origin *base, state *salvage.Base, file string) (b *base, err error) {
	r.Progress(fmt.Sprintf("rebuilding %s as of revision %d", shell.Path(origin.name), state.Revision))
	info, err := os.Stat(origin.source.Path)
	if err != nil {
		return nil, err
	}
	if err := diskspace.Check(filepath.Dir(r.scratch), uint64(info.Size())); err != nil {
		return nil, err
	}
	path := filepath.Join(r.scratch, file)
	if err := writeState(ctx, path, state, info.Size()); err != nil {
		return nil, fmt.Errorf("rebuild %s: %w", shell.Path(origin.name), err)
	}
	b = &base{name: origin.name, argument: origin.argument, isBackup: origin.isBackup, own: origin.own}
	b.source, err = offline.Examine(ctx, r.Worker, path)
	if recovery.ProvedBad(err) {
		return nil, fmt.Errorf("%w: %w", salvage.ErrUnproven, unusableError(origin.name, err))
	}
	if err != nil {
		return nil, err
	}
	if err := b.read(); err != nil {
		return nil, err
	}
	return b, b.findOverlap(r.sources, r.IsSameCluster)
}

// writeState creates a database of about a given size.
func writeState(ctx context.Context, path string, state *salvage.Base, size int64) (err error) {
	const batchBytes = 16 << 20 // bbolt keeps a transaction in memory
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true, NoFreelistSync: true, InitialMmapSize: int(size)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	var batch []dbpages.Pair
	pending := 0
	flush := func() error {
		err := db.Update(func(tx *bolt.Tx) error { return putAll(tx, "key", batch) })
		batch, pending = batch[:0], 0
		return errors.Join(err, context.Cause(ctx))
	}
	err = dbpages.Guard(func() error {
		err := state.EachRecord(func(p dbpages.Pair) error {
			batch = append(batch, p)
			if pending += len(p.Key) + len(p.Value); pending < batchBytes {
				return nil
			}
			return flush()
		})
		batch = append(batch, state.Placeholders...)
		return errors.Join(err, flush())
	})
	if err != nil {
		return err
	}
	return db.Update(func(tx *bolt.Tx) (err error) {
		for name, pairs := range state.Buckets {
			err = errors.Join(err, putAll(tx, name, pairs))
		}
		return err
	})
}

func putAll(tx *bolt.Tx, name string, pairs []dbpages.Pair) error {
	bucket, err := tx.CreateBucketIfNotExists([]byte(name))
	if err != nil {
		return err
	}
	bucket.FillPercent = 0.9 // as in etcd
	for _, p := range pairs {
		if err := bucket.Put(p.Key, p.Value); err != nil {
			return err
		}
	}
	return nil
}

// refutedError means that a replay has failed to confirm a salvaged base.
type refutedError struct{ error }

// confirm completes the proof of a salvaged base, by comparing what etcd has written with the records in the corrupt files.
func (a attempt) confirm() error {
	if a.base.proof == nil {
		return nil
	}
	return useDatabase(a.database, false, func(tx *bolt.Tx) error {
		replayed := salvage.Replayed{Index: a.position.Index, Revision: a.revision, Get: tx.Bucket([]byte("key")).Get}
		if err := a.base.proof.Compare(replayed); err != nil {
			return refutedError{err}
		}
		return nil
	})
}
