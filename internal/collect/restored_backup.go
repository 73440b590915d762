package collect

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// This file finds out which backup a running member was restored from.

// matchHash reports whether the member's HashKV proves a restore of the backup. If its compaction point is beyond the backup, that must be
// a restore with a bump to that point. Otherwise, the returned backup has the compaction point at which the member's hash starts, so that
// both hashes cover the same range.
func (r Reader) matchHash(
	ctx context.Context, m *harness.Member, backup recovery.Source, compacted int64,
) (_ recovery.Source, matches bool, err error) {
	client, err := Dial(ctx, m)
	if err != nil {
		return backup, false, err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	revision := max(backup.RestorePoint, compacted)
	hash, err := client.HashKV(ctx, client.Endpoints()[0], revision)
	isUnavailable := errors.Is(err, rpctypes.ErrFutureRev) || errors.Is(err, rpctypes.ErrCompacted)
	if err != nil && !isUnavailable {
		return backup, false, fmt.Errorf("read hash at revision %d: %w", revision, err)
	}
	// If the revision has itself been compacted, etcd can return a hash that it stored before that compaction.
	hashed := backup
	hashed.Compacted = compacted
	if !isUnavailable {
		hashed.Compacted = hash.CompactRevision
	}
	var bumpedTo int64
	if compacted > backup.RestorePoint {
		bumpedTo = compacted
	} else {
		backup.Compacted = max(backup.Compacted, hashed.Compacted)
	}
	if isUnavailable {
		return backup, false, nil
	}
	err = r.withContents(ctx, hashed, bumpedTo, func(contents recovery.Contents, _ ledger.Stream[ledger.KeyValue]) error {
		matches = contents.HashKV == hash.Hash
		return nil
	})
	return backup, matches, err
}

// closestBackup returns the first of the backups that differ from the database in the fewest keys. It prefers those whose revision the
// database has reached. The result is zero if there are none.
func (r Reader) closestBackup(ctx context.Context, database recovery.Source, backups []recovery.Source) (closest recovery.Source, _ error) {
	switch len(backups) {
	case 0:
		return closest, nil
	case 1: // it may be the user's, and large
		return backups[0], nil
	}
	got, err := r.keysOf(ctx, database)
	if err != nil {
		return closest, err
	}
	closest = backups[len(backups)-1]
	fewest := math.MaxInt
	for _, backup := range backups {
		if backup.RestorePoint > database.RestorePoint {
			continue
		}
		want, err := r.keysOf(ctx, backup)
		if err != nil {
			return closest, err
		}
		differences := len(got) + len(want)
		for kv := range want {
			if got[kv] {
				differences -= 2
			}
		}
		if differences < fewest {
			closest = backup
			fewest = differences
		}
	}
	return closest, nil
}

// keysOf returns the keys in a test cluster's database, which fit in memory.
func (r Reader) keysOf(ctx context.Context, source recovery.Source) (map[ledger.KeyValue]bool, error) {
	found := map[ledger.KeyValue]bool{}
	return found, r.withContents(ctx, source, 0, func(_ recovery.Contents, keys ledger.Stream[ledger.KeyValue]) error {
		for kv, err := range keys {
			if err != nil {
				return err
			}
			found[kv] = true
		}
		return nil
	})
}

// withContents extracts a database to temporary files, and calls use. bumpedTo is as in offline.Extraction.
func (r Reader) withContents(
	ctx context.Context, source recovery.Source, bumpedTo int64, use func(recovery.Contents, ledger.Stream[ledger.KeyValue]) error,
) (err error) {
	dir, err := os.MkdirTemp(r.TempDir, "compare-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, filetree.RemoveAll(dir)) }()
	files := offline.Extraction{
		DigestKey: r.DigestKey,
		History:   filepath.Join(dir, "history"),
		Keyspace:  filepath.Join(dir, "keyspace"),
		BumpedTo:  bumpedTo,
	}
	contents, err := offline.Extract(ctx, r.Worker, source, files)
	if err != nil {
		return err
	}
	return use(contents, ledgerfile.Read[ledger.KeyValue](files.Keyspace))
}
