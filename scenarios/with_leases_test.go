package scenarios_test

import (
	"context"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Keys are attached to leases whose owners are gone. A restore resets every lease to its full TTL, so such keys can remain for that long.
var _ = Describe("all killed, with active leases", Label("etcd", "disaster:all-killed-leased"), func() {
	It("a lease is reset to its full TTL, can be kept alive, and deletes its keys when it is revoked",
		Label("via:snapshot", "size:3", "issue:etcd#9395", "issue:etcd#13294", "issue:etcd#17132", "issue:kubernetes#86812"),
		func(ctx SpecContext) {
			const ttl = 30 * time.Minute // not the default, and longer than the spec may run
			etcd := startWorkload(ctx, drill.Spec{Members: 3, LeaseTTL: ttl})
			snapshot := etcd.Backup()
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.All))
			start := time.Now() // before any restored lease starts to expire
			etcd.RestoreWithoutBump(snapshot)

			Expect(etcd).To(HaveIntactKeyspace())
			client := must(etcd.Member("m1").Dial(ctx, harness.Patient))
			DeferCleanup(client.Close)
			// The workload also holds a lock, whose leases have other TTLs.
			leases := slices.DeleteFunc(leasesWithKeys(ctx, client), func(l ledger.Lease) bool { return l.TTL != int64(ttl/time.Second) })
			Expect(len(leases)).To(BeNumerically(">=", 2), "the backup should contain leases with this TTL")
			for _, l := range leases {
				// Left is truncated to whole seconds, so allow one more.
				Expect(time.Duration(l.Left+1)*time.Second+time.Since(start)).To(BeNumerically(">=", ttl), "the lease should have its full TTL")
			}
			expectRenewable(ctx, client, leases[0])
			expectRevocable(ctx, client, leases[1])
			Expect(countAttached(ctx, client, leases[0])).To(BeEquivalentTo(len(leases[0].Keys)))
		})
})

// expectRenewable renews a lease, and checks that it gets its full TTL.
func expectRenewable(ctx context.Context, client *clientv3.Client, l ledger.Lease) {
	GinkgoHelper()
	renew := func() (*clientv3.LeaseKeepAliveResponse, error) {
		return client.KeepAliveOnce(ctx, clientv3.LeaseID(l.ID))
	}
	Eventually(ctx, renew).Should(HaveField("TTL", l.TTL)) // the client does not retry streams
}

// expectRevocable revokes a lease, and checks that this deletes its keys.
func expectRevocable(ctx context.Context, client *clientv3.Client, l ledger.Lease) {
	GinkgoHelper()
	Expect(countAttached(ctx, client, l)).To(BeEquivalentTo(len(l.Keys)))
	_, err := client.Revoke(ctx, clientv3.LeaseID(l.ID))
	Expect(err).To(succeedOrFailWith(rpctypes.ErrLeaseNotFound))
	Expect(countAttached(ctx, client, l)).To(BeZero())
}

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
