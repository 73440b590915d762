package collect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// PlanOfOthers describes the members of a cluster that the drill did not restore.
func PlanOfOthers(restored *harness.Cluster, layout harness.Layout) recovery.Plan {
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

// PlanOf describes a restore that the drill did not make: its source, and the revision to which it was bumped. found is false if the
// cluster has the data of no source; the plan then names the first.
func (r Reader) PlanOf(
	ctx context.Context, sources []recovery.Source, restored *harness.Cluster, layout harness.Layout,
) (plan recovery.Plan, found bool, err error) {
	plan = PlanOfOthers(restored, layout)
	client, err := restored.Members()[0].Dial(ctx)
	if err != nil {
		return plan, false, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	for _, source := range sources {
		source, bump, same, err := r.restoredFrom(ctx, client, source)
		if err != nil {
			return plan, false, err
		}
		if same || len(sources) == 1 {
			plan.Source, plan.BumpRevision = source, bump
			return plan, same, nil
		}
	}
	plan.Source = sources[0] // the judge names the differences
	return plan, false, nil
}

// restoredFrom tells by HashKV whether the member has the data of the source, and by how much its revision was bumped. If the member was
// compacted since, so is the returned source: the hash and the history of both then begin at the same revision.
func (r Reader) restoredFrom(
	ctx context.Context, client *clientv3.Client, source recovery.Source,
) (_ recovery.Source, bump uint64, same bool, err error) {
	at, bumpedTo := source.RestorePoint, int64(0)
	hash, err := client.HashKV(ctx, client.Endpoints()[0], 0)
	if err != nil {
		return source, 0, false, fmt.Errorf("read hash: %w", err)
	}
	if hash.CompactRevision > source.RestorePoint {
		at, bumpedTo = hash.CompactRevision, hash.CompactRevision
		bump = uint64(bumpedTo - source.LastRecord)
	} else {
		source.Compacted = max(source.Compacted, hash.CompactRevision)
	}
	if hash, err = client.HashKV(ctx, client.Endpoints()[0], at); err != nil {
		return source, bump, false, nil // the member never was at this revision
	}
	dir, err := os.MkdirTemp(r.Scratch, "compare-")
	if err != nil {
		return source, bump, false, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	compared := source
	compared.Compacted = hash.CompactRevision // of a compacted revision etcd gives the hash that it had before the compaction
	contents, err := offline.Extract(ctx, r.Worker, compared, offline.Extraction{
		DigestKey: r.DigestKey, History: filepath.Join(dir, "history"), Keyspace: filepath.Join(dir, "keyspace"), BumpedTo: bumpedTo,
	})
	return source, bump, contents.HashKV == hash.Hash, err
}
