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

// Compaction is one of a restored cluster after its first write, so that no member has the revision of the restore any more.
type Compaction struct {
	To    int64 // the last compacted revision; 0 if there was no such compaction
	First int64 // the revision of the first write after the restore
}

// AfterCompaction returns the revision at which members are read that were compacted up to this one.
func (at At) AfterCompaction(to int64) At {
	if to > at.Revision {
		at.Revision, at.Compacted, at.keysOnly = to, to, true
	}
	return at
}

// BeforeFirstWrite returns the last revision that the load or a restore can own. If a runbook has compacted the cluster beyond it, it notes
// that in the run and returns the revision of the compaction. run is nil without a runbook.
func BeforeFirstWrite(ctx context.Context, cluster *harness.Cluster, first verify.Canary, run *verify.ExternalRecovery) (At, error) {
	compacted, err := CompactedBy(ctx, cluster)
	at := At{Revision: first.Revision - 1, Compacted: compacted}
	if run != nil && compacted > at.Revision {
		run.CompactedTo = compacted
		at = at.AfterCompaction(compacted)
	}
	return at, err
}

// PlanOfCompacted is PlanOf for a cluster that was compacted after its first write. No hash tells its source, so its keys are compared.
func (r Reader) PlanOfCompacted(
	ctx context.Context, sources []recovery.Source, restored *harness.Cluster, c Compaction,
) (source recovery.Source, bump uint64, err error) {
	m := restored.Members()[0]
	source = sources[0]
	if len(sources) > 1 {
		if source, err = r.nearest(ctx, sources, m, c); err != nil {
			return source, 0, fmt.Errorf("find the restored source: %w", err)
		}
	}
	health, err := m.Health(ctx)
	if err != nil {
		return source, 0, err
	}
	revision, err := m.Revision(ctx)
	// Each revision takes a raft entry, and the raft log begins with the restore.
	if began := revision - int64(health.Applied); err == nil && began > source.RestorePoint {
		bump = uint64(c.First - 1 - source.LastRecord)
	}
	return source, bump, err
}

// nearest returns the source of which the member has most keys unchanged. It skips sources that are newer than the first write after the
// restore.
func (r Reader) nearest(ctx context.Context, sources []recovery.Source, m *harness.Member, c Compaction) (best recovery.Source, err error) {
	dir, err := os.MkdirTemp(r.Scratch, "compare-")
	if err != nil {
		return best, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	client, err := m.Dial(ctx)
	if err != nil {
		return best, err
	}
	defer client.Close()                    //nolint:errcheck // nothing is lost by closing
	now := map[ledger.Key]ledger.KeyValue{} // of a test cluster, so they are few
	spec := ReadSpec{Revision: c.To, Compacted: c.To, DigestKey: r.DigestKey}
	spec.Keyspace = func(one ledger.KeyValue) error {
		now[one.Key] = one
		return nil
	}
	if _, err = ReadBack(ctx, client, spec); err != nil {
		return best, err
	}
	most := -1
	for i, source := range sources {
		if source.RestorePoint >= c.First {
			continue
		}
		keyspace, unchanged := filepath.Join(dir, fmt.Sprintf("keyspace-%d", i)), 0
		if _, err := offline.Extract(ctx, r.Worker, source, offline.Extraction{
			DigestKey: r.DigestKey, History: filepath.Join(dir, fmt.Sprintf("history-%d", i)), Keyspace: keyspace,
		}); err != nil {
			return best, err
		}
		for old, err := range ledger.ReadPairs(artifacts.Opener(keyspace)) {
			if err != nil {
				return best, err
			}
			if now[old.Key] == old {
				unchanged++
			}
		}
		if unchanged > most {
			best, most = source, unchanged
		}
	}
	return best, nil
}
