package drill

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// checkOldMember starts an old member beside the complete new cluster and observes both. The result is nil if a runbook has given the new
// cluster the ID of the old one. That is a finding already, and the old member would join and end members that are still to be read.
func (d *Drill) checkOldMember(ctx context.Context, outage *Outage, newCluster *RestoredCluster) (*verify.Fence, error) {
	if d.spec.Runbook != "" && newCluster.ID() == outage.cluster.ID() {
		return nil, nil
	}
	old := d.oldMember(outage)
	if old == nil {
		return nil, errNothingLeft
	}
	return d.testFence(ctx, "old", collect.FenceCheck{Old: outage.cluster, Member: old.member, Disk: old.disk, New: newCluster.Cluster})
}

// checkRemoved starts a removed member on its old data directory. The result is nil if no old directory is left.
func (d *Drill) checkRemoved(ctx context.Context, outage *Outage, cluster *harness.Cluster) (*verify.Fence, error) {
	old := d.removedMember(outage, cluster)
	if old == nil {
		return nil, nil
	}
	return d.testFence(ctx, "removed", collect.FenceCheck{Old: outage.cluster, Member: old.member, Disk: old.disk, New: cluster, Removed: true})
}

// testFence runs the test and keeps the log of the old member.
func (d *Drill) testFence(ctx context.Context, kind string, test collect.FenceCheck) (*verify.Fence, error) {
	test.Site, test.Version, test.Within = d.site, d.prepared.Version, d.opts.ReadyWithin
	test.Ending = 3 // of the lock in load.Hold, with the ends of lost ones
	who := kind + " " + test.Member.Name()
	if err := d.events.Emit(EventFencing, "%s", who); err != nil {
		return nil, err
	}
	returned, seen, err := test.Observe(ctx)
	if returned != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		err = errors.Join(err, d.folder.KeepLog(ctx, returned))
	}
	if err != nil {
		return nil, err
	}
	return seen, d.events.Emit(EventFenced, "%s, %s", who, seen.Observed.Round(time.Millisecond))
}

// errNothingLeft means that no old member can come back, because all machines are gone with their data.
var errNothingLeft = errors.New("observe fence: no old directory is left")

// oldMember chooses the old member to start: a survivor that was stopped, else a victim that still has its data, else the directory that
// was copied before the wipe; nil for none.
func (d *Drill) oldMember(outage *Outage) *oldData {
	candidates := outage.members(outage.Survivors)
	if !outage.Traits().Destroys {
		candidates = append(candidates, outage.members(outage.Victims)...)
	}
	if len(candidates) == 0 || d.spec.Runbook != "" && outage.old != nil { // the runbook may have changed the other directories
		return outage.old
	}
	return &oldData{candidates[0], candidates[0].Disk()}
}

// removedMember returns a member that was removed from the cluster and still has its directory; nil for none.
func (d *Drill) removedMember(outage *Outage, cluster *harness.Cluster) *oldData {
	if outage.Traits().Destroys || d.spec.Runbook != "" {
		return outage.old
	}
	for _, m := range outage.members(slices.Concat(outage.Victims, outage.Survivors)) {
		if now, err := cluster.Member(m.Name()); err == nil && now.ID() != m.ID() {
			return &oldData{m, m.Disk()}
		}
	}
	return nil
}
