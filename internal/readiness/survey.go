package readiness

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// apartFor is how long members must be clusters of their own until nobody waits for them any more.
const apartFor = 10 * time.Second

// refused is the fault of a member that does not run.
const refused = "connection refused"

// Survey asks all members once what they know of themselves. One that lacks the key has that as its fault; "" is for no key. A member
// without a leader may serve no client. It then tells its cluster ID to other members.
func Survey(ctx context.Context, all *harness.Cluster, key string) []verify.MemberStatus {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	seen := make([]verify.MemberStatus, all.Size())
	var asking sync.WaitGroup
	for i, m := range all.Members() {
		asking.Go(func() {
			seen[i].Name = m.Name()
			if err := ask(ctx, m, key, &seen[i]); err != nil {
				seen[i].Fault = err.Error()
			}
			if seen[i].Member != 0 {
				return
			}
			answer, err := m.AskAsPeer(ctx, harness.AnyCluster, "")
			if errors.Is(err, syscall.ECONNREFUSED) {
				seen[i].Fault = refused
			} else if err == nil {
				seen[i].Cluster, seen[i].Fault = answer.As, "it answers members, and no client"
			}
		})
	}
	asking.Wait()
	return seen
}

func ask(ctx context.Context, m *harness.Member, key string, seen *verify.MemberStatus) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	client, err := m.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	seen.Endpoint = client.Endpoints()[0]
	status, err := memberstatus.Read(ctx, client, seen.Endpoint)
	if err != nil {
		return err
	}
	seen.Cluster = status.Cluster
	seen.Member = status.Member
	seen.Leader = status.Leader
	seen.Learner = status.Learner
	seen.Version = status.Version
	seen.Revision = status.Revision
	seen.Applied = status.Applied
	seen.Alarms = memberstatus.Alarms(status.Errors)
	if key == "" {
		return nil
	}
	response, err := client.Get(ctx, key, clientv3.WithSerializable(), clientv3.WithCountOnly())
	if err == nil && response.Count == 0 {
		err = errors.New("it does not have the first write")
	}
	return err
}

// AwaitJoined waits until all members show the write and are one cluster, and returns them as they were seen last. It gives up early on
// members that are clusters of their own.
func AwaitJoined(ctx context.Context, all *harness.Cluster, key string, within time.Duration) (seen []verify.MemberStatus) {
	since := time.Now()
	_ = await.Until(ctx, await.Condition{Name: "one cluster", Interval: 500 * time.Millisecond, Timeout: within}, func(ctx context.Context) error {
		now := Survey(ctx, all, key)
		if ctx.Err() != nil {
			return ctx.Err() // they had no time to answer
		}
		seen = now
		var run verify.ExternalRecovery
		run.Note(seen)
		mayJoin, apart := len(run.Missing)+len(run.Leaderless) > 0, len(run.Elsewhere)+len(run.Apart) > 0
		if mayJoin {
			since = time.Now()
		}
		if mayJoin || apart && time.Since(since) < apartFor {
			return errors.New("not yet")
		}
		return nil
	}) // what was seen tells the rest
	return seen
}

// WaitNoQuorum returns nil when no client will be served: for some time, no member has a leader or is being started, and no cluster has
// most of its members.
func WaitNoQuorum(ctx context.Context, all *harness.Cluster) error {
	since := time.Now()
	return await.Until(ctx, await.Condition{Name: "too few members", Interval: 500 * time.Millisecond}, func(ctx context.Context) error {
		running := map[identity.ClusterID]int{}
		for _, m := range Survey(ctx, all, "") {
			running[m.Cluster]++
			if m.Leader != 0 || m.Cluster != 0 && running[m.Cluster] > all.Size()/2 || m.Cluster == 0 && m.Fault != refused {
				since = time.Now()
			}
		}
		if time.Since(since) < apartFor {
			return errors.New("others may be started")
		}
		return nil
	})
}
