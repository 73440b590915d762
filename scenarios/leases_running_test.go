package scenarios_test

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Keys are attached to leases whose owners will not come back. A restore starts every lease again with its full TTL, so that such
// keys stay for up to that long.
var _ = Describe("all killed, leases running", Label("etcd", "B4", "disaster:all-killed-leased"), func() {
	It("a lease starts again with its full TTL, can be kept alive, and takes its keys with it when it is revoked",
		Label("via:snapshot", "size:3", "issue:etcd#9395", "issue:etcd#13294", "issue:etcd#17132", "issue:kubernetes#86812"),
		func(ctx SpecContext) {
			const ttl = 30 * time.Minute // not the default, and longer than the spec may run
			d := rehearse(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before, LeaseTTL: ttl,
			})
			old := must(d.Start(ctx))
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			begun := time.Now() // no lease of the new cluster runs yet
			newCluster := must(d.Restore(ctx, plan))
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())

			client := must(newCluster.Members()[0].Dial(ctx, harness.Patient))
			defer client.Close() //nolint:errcheck // every call has been answered by then
			leases := leasesWithKeys(ctx, client)
			Expect(len(leases)).To(BeNumerically(">=", 2), "the source must carry leases")
			for _, l := range leases {
				Expect(l.TTL).To(Equal(int64(ttl / time.Second)))
				Expect(time.Duration(l.Left+1)*time.Second+time.Since(begun)).To(BeNumerically(">=", ttl), "whenever it was granted")
			}
			kept, revoked := leases[0], leases[1]
			Expect(must(client.KeepAliveOnce(ctx, clientv3.LeaseID(kept.ID))).TTL).To(Equal(kept.TTL))
			must(client.Revoke(ctx, clientv3.LeaseID(revoked.ID)))
			Expect(attached(ctx, client, revoked)).To(BeZero())
			Expect(attached(ctx, client, kept)).To(BeEquivalentTo(len(kept.Keys)))
		})
})

// leasesWithKeys are the leases of the cluster to which keys are attached.
func leasesWithKeys(ctx context.Context, client *clientv3.Client) (leases []ledger.Lease) {
	GinkgoHelper()
	must(collect.ReadState(ctx, client, func(l ledger.Lease) error {
		if len(l.Keys) > 0 {
			leases = append(leases, l)
		}
		return nil
	}))
	return leases
}

// attached counts the keys of a lease that are there.
func attached(ctx context.Context, client *clientv3.Client, l ledger.Lease) (count int64) {
	GinkgoHelper()
	for _, key := range l.Keys {
		count += must(client.Get(ctx, string(key), clientv3.WithCountOnly())).Count
	}
	return count
}
