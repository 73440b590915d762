package admin

import (
	"context"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Task is something that a member does, through a client of this member alone.
type Task func(ctx context.Context, client *clientv3.Client) error

// Save reads a snapshot to its end.
func Save(ctx context.Context, client *clientv3.Client) error {
	snapshot, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer snapshot.Close() //nolint:errcheck // only read
	_, err = io.Copy(io.Discard, snapshot)
	return err
}

// Compact compacts the member at its present revision and waits until the old revisions are removed.
func Compact(ctx context.Context, client *clientv3.Client) error {
	resp, err := client.Get(ctx, "\x00", clientv3.WithCountOnly())
	if err == nil {
		_, err = client.Compact(ctx, resp.Header.GetRevision(), clientv3.WithCompactPhysical())
	}
	return err
}

// Defragment defragments the database of the member.
func Defragment(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Defragment(ctx, client.Endpoints()[0])
	return err
}

// StartMidway does the task on one member to measure its duration, then starts it on all members and returns at a random point of it, after
// this wait. The task ends with the context at the latest.
func StartMidway(
	ctx context.Context, cluster *harness.Cluster, do Task, random *rand.Rand, running *sync.WaitGroup,
) (wait, took time.Duration, err error) {
	began := time.Now()
	if err := onMember(ctx, cluster.Members()[0], do); err != nil {
		return 0, 0, err
	}
	took = max(time.Since(began), time.Millisecond)
	for _, m := range cluster.Members() {
		running.Go(func() { _ = onMember(ctx, m, do) }) // a fault may end it
	}
	wait = time.Duration(random.Int64N(int64(took)))
	return wait, took, await.Pause(ctx, wait)
}
