package readiness

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// WatchLoading returns a channel that receives the time at which a quorum has loaded its databases, and can therefore elect a leader. It
// watches the members until then, or until ctx is done.
//
// A member serves its peer port as soon as it has loaded its database, but its client port only once it has a leader (StartEtcd and serve
// in server/embed).
func WatchLoading(ctx context.Context, cluster *harness.Cluster) <-chan time.Time {
	ctx, cancel := context.WithCancel(ctx)
	loaded := make(chan time.Time, 1)
	finish := sync.OnceFunc(func() { loaded <- time.Now() })
	var mu sync.Mutex
	responded := 0
	var wg sync.WaitGroup
	for _, m := range cluster.Members() {
		wg.Go(func() {
			voters, err := awaitVoters(ctx, m)
			mu.Lock()
			defer mu.Unlock()
			if err != nil { // the caller's wait for a leader reports it
				return
			}
			if responded++; responded > voters/2 {
				finish()
				cancel()
			}
		})
	}
	go func() {
		wg.Wait()
		cancel()
	}()
	return loaded
}

// awaitVoters waits until the member responds to its peers, and returns the number of voters that it knows. That can be fewer than the
// cluster's members, which a recovery may add later.
func awaitVoters(ctx context.Context, m *harness.Member) (voters int, err error) {
	request := await.Request{Name: m.Name() + " to load its database", Patience: math.MaxInt64}
	err = await.Retry(ctx, request, func(ctx context.Context) error {
		list, err := m.ListAsPeer(ctx)
		voters = len(slices.DeleteFunc(list, func(entry harness.Listed) bool { return entry.Learner }))
		return err
	})
	return voters, err
}
