package scenarios_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
)

// busyApp writes, compacts and revokes leases until it is stopped, whatever happens to the cluster.
type busyApp struct {
	writes      atomic.Int64
	compactions atomic.Int64
	revocations atomic.Int64
}

func startBusyApp(client *clientv3.Client, seed uint64) *busyApp {
	app := &busyApp{}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	for worker := range uint64(4) {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(seed, worker))
			pace := time.NewTicker(20 * time.Millisecond)
			defer pace.Stop()
			for ; ctx.Err() == nil; <-pace.C {
				app.work(ctx, client, random)
			}
		})
	}
	DeferCleanup(func() {
		cancel()
		wg.Wait()
	})
	return app
}

// work writes a key with a new lease, which it revokes, leaves to expire within seconds, or keeps. It sometimes compacts all history.
func (a *busyApp) work(ctx context.Context, client *clientv3.Client, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	lease, err := client.Grant(ctx, []int64{2, 3, 600}[random.IntN(3)])
	if err != nil {
		return
	}
	put, err := client.Put(ctx, fmt.Sprintf("/busy/%d", random.IntN(200)), fmt.Sprint(random.Uint64()), clientv3.WithLease(lease.ID))
	if err != nil {
		return
	}
	a.writes.Add(1)
	if random.IntN(2) == 0 {
		if _, err := client.Revoke(ctx, lease.ID); err == nil {
			a.revocations.Add(1)
		}
	}
	if random.IntN(8) == 0 {
		if _, err := client.Compact(ctx, put.Header.Revision); err == nil {
			a.compactions.Add(1)
		}
	}
}

// awaitProgress waits until the application has done more of each kind of work.
func (a *busyApp) awaitProgress(ctx context.Context) {
	GinkgoHelper()
	for counter, more := range map[*atomic.Int64]int64{&a.writes: 40, &a.compactions: 2, &a.revocations: 10} {
		Eventually(ctx, counter.Load).Should(BeNumerically(">=", counter.Load()+more))
	}
}

// busySeeds returns a seed for each pair of a fault and a restore. CI runs one.
func busySeeds() (entries []TableEntry) {
	for seed := range uint64(12) {
		labels := Labels{}
		if seed > 0 {
			labels = Label("nightly")
		}
		entries = append(entries, Entry(fmt.Sprintf("seed %d", seed+1), labels, seed+1))
	}
	return entries
}

var _ = DescribeTable("an application that writes, compacts and revokes leases throughout does not disturb the verification",
	func(ctx SpecContext, seed uint64) {
		skipOnKubernetes()
		spec := drill.DefaultSpec()
		spec.Seed = seed
		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), spec)
		app := startBusyApp(connect(etcd), seed)
		app.awaitProgress(ctx)
		backup := etcd.Backup()
		app.awaitProgress(ctx)

		By("healing a fault")
		etcd.Inject([]faults.Fault{faults.Kill(faults.All), faults.Kill(faults.Minority), faults.Pause(faults.Quorum)}[seed%3])
		etcd.Heal()
		app.awaitProgress(ctx)

		By("restoring a backup")
		etcd.Inject(faults.Kill(faults.All))
		switch seed % 4 {
		case 0:
			etcd.RestoreWithoutBump(backup)
		case 2:
			etcd.Restore(etcd.CopyDB())
		default:
			etcd.Restore(backup)
		}
		app.awaitProgress(ctx)
	}, busySeeds())
