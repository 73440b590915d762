package collect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Compaction describes a compaction that ran after the first write to a restored cluster. After such a compaction, no member can be read
// at the revision at which it was restored.
type Compaction struct {
	To    int64 // compaction revision; 0 if there was no such compaction
	First int64 // revision of the first write after the restore
}

// AfterCompaction adjusts at for members that were compacted up to revision to. If that is past at.Revision, only the keys can be read, at
// the compaction revision.
func (at ReadPoint) AfterCompaction(to int64) ReadPoint {
	if to > at.Revision {
		at.Revision = to
		at.Compacted = to
		at.keysOnly = true
	}
	return at
}

// BeforeFirstWrite returns the revision just before the first write, which is the last revision that can come from the workload or the
// restore. If a runbook has compacted the cluster past that revision, BeforeFirstWrite returns the compaction revision instead and records
// it in run. The run argument is nil if there is no runbook.
func BeforeFirstWrite(ctx context.Context, cluster *harness.Cluster, first verify.Canary, run *verify.ExternalRecovery) (ReadPoint, error) {
	compacted, err := MaxCompactRevision(ctx, cluster)
	at := ReadPoint{Revision: first.Revision - 1, Compacted: compacted}
	if run != nil && compacted > at.Revision {
		run.CompactedTo = compacted
		at = at.AfterCompaction(compacted)
	}
	return at, err
}

// PlanOfCompacted is like PlanOf, but for a cluster that was compacted after its first write. It returns the backup that was restored and
// the size of the revision bump. The hash of such a cluster matches no backup, so the backup is identified by comparing keys.
func (r Reader) PlanOfCompacted(
	ctx context.Context, sources []recovery.Source, restored *harness.Cluster, c Compaction,
) (source recovery.Source, bump uint64, err error) {
	m := restored.Members()[0]
	source = sources[0]
	if len(sources) > 1 {
		if source, err = r.closestBackup(ctx, sources, m, c); err != nil {
			return source, 0, fmt.Errorf("identify the restored backup: %w", err)
		}
	}
	health, err := m.Health(ctx)
	if err != nil {
		return source, 0, err
	}
	revision, err := m.Revision(ctx)
	if err != nil {
		return source, 0, err
	}
	// The Raft log starts at the restore and each revision takes one entry, so this is a lower bound for the revision after the restore.
	minStartRevision := revision - int64(health.Applied)
	if minStartRevision > source.RestorePoint {
		bump = uint64(c.First - 1 - source.LastRecord)
	}
	return source, bump, nil
}

// closestBackup returns the backup that has the most keys in common with the member. It skips backups whose restore point is at or after
// the first write to the restored cluster.
func (r Reader) closestBackup(
	ctx context.Context, sources []recovery.Source, m *harness.Member, c Compaction,
) (best recovery.Source, err error) {
	dir, err := os.MkdirTemp(r.TempDir, "compare-")
	if err != nil {
		return best, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	client, err := m.Dial(ctx)
	if err != nil {
		return best, err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads

	memberKeys := map[ledger.Key]ledger.KeyValue{} // the keys of a test cluster fit in memory
	spec := ReadSpec{Revision: c.To, Compacted: c.To, DigestKey: r.DigestKey}
	spec.Keyspace = func(kv ledger.KeyValue) error {
		memberKeys[kv.Key] = kv
		return nil
	}
	if _, err = ReadBack(ctx, client, spec); err != nil {
		return best, err
	}
	bestMatches := -1
	for i, source := range sources {
		if source.RestorePoint >= c.First {
			continue
		}
		extraction := offline.Extraction{
			DigestKey: r.DigestKey,
			History:   filepath.Join(dir, fmt.Sprintf("history-%d", i)),
			Keyspace:  filepath.Join(dir, fmt.Sprintf("keyspace-%d", i)),
		}
		if _, err := offline.Extract(ctx, r.Worker, source, extraction); err != nil {
			return best, err
		}
		matches := 0
		for kv, err := range ledger.ReadKeyValues(artifacts.Opener(extraction.Keyspace)) {
			if err != nil {
				return best, err
			}
			if memberKeys[kv.Key] == kv {
				matches++
			}
		}
		if matches > bestMatches {
			best = source
			bestMatches = matches
		}
	}
	return best, nil
}
