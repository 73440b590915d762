package collect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// ExternalPlan returns a recovery plan that lists the members of an externally restored cluster. The plan has no backup.
func ExternalPlan(restored *harness.Cluster, layout harness.Layout) recovery.Plan {
	plan := recovery.Plan{Route: recovery.RouteRestore, Layout: layout, ClusterID: restored.ID()}
	for _, seat := range layout.Seats {
		member := recovery.MemberPlan{Name: seat.Name, PeerURL: seat.PeerURL}
		if m, err := restored.Member(seat.Name); err == nil {
			member.MemberID = m.ID()
		}
		plan.Members = append(plan.Members, member)
	}
	return plan
}

// PlanOf reconstructs the recovery plan of an externally restored cluster, including the backup that was restored and the revision bump. If
// the cluster matches none of the backups, found is false and the plan contains the first backup that ends before the
// cluster's revision, or else the last one. Its keys can then be compared, if the backups are ordered from newest to oldest.
func (r Reader) PlanOf(
	ctx context.Context, backups []recovery.Source, restored *harness.Cluster, layout harness.Layout,
) (plan recovery.Plan, found bool, err error) {
	plan = ExternalPlan(restored, layout)
	client, err := Dial(ctx, restored.Members()[0])
	if err != nil {
		return plan, false, err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	for _, source := range backups {
		source, bump, matches, err := r.matchBackup(ctx, client, source)
		if err != nil {
			return plan, false, err
		}
		if matches || len(backups) == 1 {
			plan.Source = source
			plan.BumpRevision = bump
			return plan, matches, nil
		}
	}
	status, err := client.Status(ctx, client.Endpoints()[0])
	if err != nil {
		return plan, false, fmt.Errorf("read status: %w", err)
	}
	for _, plan.Source = range backups { // the verifier reports the differences
		if plan.Source.RestorePoint < status.Header.Revision {
			break
		}
	}
	return plan, false, nil
}

// matchBackup uses HashKV to determine whether the member was restored from source, and by how much its revision was bumped. If the member
// has been compacted since, the returned source has the compaction revision at which the member's hash starts, so that both hashes
// cover the same range.
func (r Reader) matchBackup(
	ctx context.Context, client *clientv3.Client, source recovery.Source,
) (_ recovery.Source, bump uint64, matches bool, err error) {
	hashRevision := source.RestorePoint
	backupCompacted := source.Compacted
	var bumpedTo int64
	hash, err := client.HashKV(ctx, client.Endpoints()[0], 0)
	if err != nil {
		return source, 0, false, fmt.Errorf("read hash: %w", err)
	}
	// A restore with a revision bump marks the new revision as compacted. A compaction revision beyond the backup's restore point is
	// therefore taken to be the revision to which the member was bumped.
	if hash.CompactRevision > source.RestorePoint {
		hashRevision = hash.CompactRevision
		bumpedTo = hash.CompactRevision
		bump = uint64(bumpedTo - source.LastRecord)
	} else {
		source.Compacted = max(source.Compacted, hash.CompactRevision)
	}
	hash, err = client.HashKV(ctx, client.Endpoints()[0], hashRevision)
	if errors.Is(err, rpctypes.ErrFutureRev) || errors.Is(err, rpctypes.ErrCompacted) {
		return source, bump, false, nil // the member does not have this revision
	}
	if err != nil {
		return source, bump, false, fmt.Errorf("read hash at revision %d: %w", hashRevision, err)
	}
	dir, err := os.MkdirTemp(r.TempDir, "compare-")
	if err != nil {
		return source, bump, false, err
	}
	defer func() { err = errors.Join(err, filetree.RemoveAll(dir)) }()
	// HashKV depends on the compaction revision from which it is computed. If hashRevision has itself been compacted, etcd can return a
	// hash that it stored before that compaction. The backup must therefore be hashed from the compaction revision in this response, which
	// can differ from the member's current one.
	rebasedSource := source
	rebasedSource.Compacted = hash.CompactRevision
	if bumpedTo == 0 {
		source.Compacted = max(backupCompacted, hash.CompactRevision)
	}
	contents, err := offline.Extract(ctx, r.Worker, rebasedSource, offline.Extraction{
		DigestKey: r.DigestKey,
		History:   filepath.Join(dir, "history"),
		Keyspace:  filepath.Join(dir, "keyspace"),
		BumpedTo:  bumpedTo,
	})
	return source, bump, contents.HashKV == hash.Hash, err
}
