package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/version"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// A member without data requests the member list from its peers in the order of their URLs, and serves its own peer port only afterward
// (isMemberBootstrapped in server/etcdserver/cluster_util.go). Members that start together therefore wait for each other until each request
// times out after a second. That does not happen if the member that they ask first is already running.

// maxHeadStart limits the wait for the first member, so that a runtime with slow starts does not lose more time than it gains.
const maxHeadStart = time.Second

// firstToStart returns the member that should be running before the others start, or nil if the members have data.
func (c *Cluster) firstToStart() *Member {
	startsOnData := c.spec.Disks != nil || c.spec.Kept != nil
	if len(c.members) == 0 || startsOnData || c.members[0].process.Load() != nil {
		return nil
	}
	return slices.MinFunc(c.members, func(a, b *Member) int { return cmp.Compare(a.seat.PeerURL, b.seat.PeerURL) })
}

// giveHeadStart waits until m responds on its peer port, but no longer than maxHeadStart.
func giveHeadStart(ctx context.Context, m *Member) {
	condition := await.Condition{Name: m.Name() + " to serve its peers", Interval: 10 * time.Millisecond, Timeout: maxHeadStart}
	_ = await.Until(ctx, condition, func(ctx context.Context) error { // the cluster also forms without a head start
		if m.process.Load() == nil {
			return ErrNeverStarted
		}
		_, err := m.ListAsPeer(ctx)
		return err
	})
}

// clusterVersionTimeout allows for several of the leader's attempts to raise the cluster version, which are 4 seconds apart.
const clusterVersionTimeout = 20 * time.Second

// awaitClusterVersion waits while a member of a new cluster reports a provisional cluster version. A leader that is elected before all
// members are running sets version 3.0 (server/etcdserver/version/monitor.go), and a snapshot from that time lacks its etcd version.
//
// The cluster works with either version, so neither a timeout nor an unreachable peer port is an error.
func awaitClusterVersion(ctx context.Context, m *Member) {
	condition := await.Condition{Name: "the cluster version of " + m.Name(), Timeout: clusterVersionTimeout}
	_ = await.Until(ctx, condition, func(ctx context.Context) error {
		versions, err := getAsPeer[version.Versions](ctx, m, "/version")
		if err != nil {
			return await.Permanent(err)
		}
		if versions.Cluster == "not_decided" || versions.Cluster == version.MinClusterVersion {
			return fmt.Errorf("the cluster version is %s", versions.Cluster)
		}
		return nil
	})
}
