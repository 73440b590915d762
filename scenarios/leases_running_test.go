package scenarios_test

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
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

// Keys are attached to leases whose owners are gone. A restore resets every lease to its full TTL, so such keys can remain for that long.
var _ = Describe("all killed, with active leases", Label("etcd", "disaster:all-killed-leased"), func() {
	It("a lease is reset to its full TTL, can be kept alive, and deletes its keys when it is revoked",
		Label("via:snapshot", "size:3", "issue:etcd#9395", "issue:etcd#13294", "issue:etcd#17132", "issue:kubernetes#86812"),
		func(ctx SpecContext) {
			const ttl = 30 * time.Minute // not the default, and longer than the spec may run
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.All, Source: recovery.SavedSnapshot, Backup: drill.Before, LeaseTTL: ttl,
			})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("saving a snapshot")
			snapshot := must(d.Backup(ctx, old))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.All)))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			start := time.Now() // before any restored lease starts to expire

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())

			By("checking the restored leases")
			client := must(newCluster.Members()[0].Dial(ctx, harness.Patient))
			defer client.Close() //nolint:errcheck // all requests have completed
			leases := leasesWithKeys(ctx, client)
			Expect(len(leases)).To(BeNumerically(">=", 2), "the backup should contain leases")
			for _, l := range leases {
				Expect(l.TTL).To(Equal(int64(ttl / time.Second)))
				// Left is truncated to whole seconds, so allow one more.
				Expect(time.Duration(l.Left+1)*time.Second+time.Since(start)).To(BeNumerically(">=", ttl), "the lease should have its full TTL")
			}
			kept := leases[0]
			revoked := leases[1]
			renew := func() (*clientv3.LeaseKeepAliveResponse, error) {
				return client.KeepAliveOnce(ctx, clientv3.LeaseID(kept.ID))
			}
			Eventually(ctx, renew).WithTimeout(time.Minute).Should(HaveField("TTL", kept.TTL)) // the client does not retry streams
			Expect(countAttached(ctx, client, revoked)).To(BeEquivalentTo(len(revoked.Keys)))
			_, err := client.Revoke(ctx, clientv3.LeaseID(revoked.ID))
			Expect(err).To(succeedOrFailWith(rpctypes.ErrLeaseNotFound))
			Expect(countAttached(ctx, client, revoked)).To(BeZero())
			Expect(countAttached(ctx, client, kept)).To(BeEquivalentTo(len(kept.Keys)))
		})
})

// leasesWithKeys returns the leases that have keys attached.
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

// countAttached returns the number of the lease's keys that exist.
func countAttached(ctx context.Context, client *clientv3.Client, l ledger.Lease) (count int64) {
	GinkgoHelper()
	for _, key := range l.Keys {
		count += must(client.Get(ctx, string(key), clientv3.WithCountOnly())).Count
	}
	return count
}
