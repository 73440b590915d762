//go:build e2e

package e2e

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	bolt "go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
)

// loseLease deletes a lease from one member's database. That member then skips every write that uses the lease, while its Raft index keeps
// advancing. The effect is that of etcd-io/etcd#13984, but does not depend on authentication.
func (l liveCluster) loseLease(ctx context.Context, m *harness.Member, lease clientv3.LeaseID) {
	GinkgoHelper()
	const database = "member/snap/db"
	must(m.Stop(ctx, specTimeout))
	file := must(os.Create(filepath.Join(GinkgoT().TempDir(), "db")))
	Expect(m.Disk().Fetch(ctx, database, file)).To(Succeed())
	Expect(file.Close()).To(Succeed())
	db := must(bolt.Open(file.Name(), 0o600, nil))
	Expect(db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("lease")).Delete(binary.BigEndian.AppendUint64(nil, uint64(lease)))
	})).To(Succeed())
	Expect(db.Close()).To(Succeed())
	Expect(m.Disk().Put(ctx, database, file.Name())).To(Succeed())
	Expect(m.Start(ctx)).To(Succeed())
	Expect(l.AwaitReady(ctx, specTimeout)).To(Succeed())
}

// keepWriting overwrites a key until the spec ends.
func keepWriting(ctx context.Context, client *clientv3.Client, lease clientv3.LeaseID) {
	ctx, cancel := context.WithCancel(ctx)
	var writers sync.WaitGroup
	for range 2 {
		writers.Go(func() {
			for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-tick {
				_, _ = client.Put(ctx, "/busy", "v", clientv3.WithLease(lease)) // a failed write only reduces the load
			}
		})
	}
	DeferCleanup(func() {
		cancel()
		writers.Wait()
	})
}

var _ = Describe("a generated running cluster", Label("soak"), func() {
	// Any 12 consecutive seeds cover every combination.
	for _, seed := range seeds("7,10") {
		login := []string{"no login", "password", "certificate"}[seed%3]
		isStuck := seed%2 == 1
		isBusy := seed%4 >= 2
		name := fmt.Sprintf("passes unless a member is stuck (seed %d: %s, busy %t, stuck %t)", seed, login, isBusy, isStuck)
		It(name, func(ctx SpecContext) {
			random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // the test must be reproducible
			cluster := startCluster(ctx, drill.Spec{Members: 3, Auth: login != "no login"})
			victim := random.IntN(3)
			client := must(cluster.Members()[(victim+1)%3].Dial(ctx, harness.Patient))
			DeferCleanup(client.Close)
			lease := must(client.Grant(ctx, 3600)).ID
			must(client.Put(ctx, "/first", "v"))
			Expect(cluster.Members()[victim].AwaitKey(ctx, "/first", must(client.Get(ctx, "/first")).Header.Revision, specTimeout)).To(Succeed())
			if isStuck {
				cluster.loseLease(ctx, cluster.Members()[victim], lease)
			}
			for i := range 1 + random.IntN(5) {
				must(client.Put(ctx, fmt.Sprint("/leased/", i), "v", clientv3.WithLease(lease)))
			}
			count := func(m *harness.Member) int64 {
				own := must(m.Dial(ctx, harness.Patient))
				defer own.Close() //nolint:errcheck // the client only reads
				return must(own.Get(ctx, "/leased/", clientv3.WithPrefix())).Count
			}
			Expect(count(cluster.Members()[victim]) == 0).To(Equal(isStuck), "only a stuck member lacks the keys")
			if isBusy {
				keepWriting(ctx, client, lease)
			}

			u := processUser()
			var credentials []string
			switch login {
			case "password":
				u.env = append(u.env, "ETCD_DRILL_PASSWORD="+cluster.drill.Root().Password)
				credentials = append(cluster.certificate(u, "nobody"), "--user", "root")
			case "certificate":
				credentials = cluster.certificate(u, "root")
			}
			expectAnswer := func(args ...string) {
				GinkgoHelper()
				p := u.call(append(args, credentials...)...)
				if isStuck {
					p.expectExit(ctx, 1)
					Expect(strings.Join(strings.Fields(string(p.Out.Contents())), " ")).To(
						ContainSubstring("inconsistent: member %s differs", cluster.Members()[victim].Name()))
				} else {
					p.expectExit(ctx, 0)
					Expect(string(p.Out.Contents())).NotTo(Or(ContainSubstring("Warning"), ContainSubstring("not compared")))
				}
			}
			// A snapshot of the stuck member has the same hash as every other member at that revision.
			urls := cluster.endpoints(ctx)
			expectAnswer("backup", "backups", urls[victim], "--members", "1")
			files := must(filepath.Glob(filepath.Join(u.home, "backups", "*.db")))
			Expect(files).To(HaveLen(1))
			Expect(strings.HasSuffix(files[0], "-unverified.db")).To(Equal(isStuck), files[0])
			expectAnswer("check", strings.Join([]string{urls[victim], urls[(victim+1)%3]}[:1+random.IntN(2)], ","), "--members", "1")
		})
	}
})
