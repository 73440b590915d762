package collect

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// controlKey is a key that does not exist. Deleting it commits a Raft entry without changing the revision.
const controlKey = "etcd-drill-probe"

// Send sends a request through the member, and repeats it after a transient error. The subject completes the phrase "the ... of m1".
func Send(ctx context.Context, m *harness.Member, subject string, send func(context.Context, *clientv3.Client) error) error {
	client, err := Dial(ctx, m)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	return await.Retry(ctx, Request(m, subject), func(ctx context.Context) error { return send(ctx, client) })
}

// DeleteNothing commits a Raft entry that changes no key.
func DeleteNothing(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Delete(ctx, controlKey)
	if errors.Is(err, rpctypes.ErrCorrupt) { // during that alarm, etcd commits the request and then rejects it
		return nil
	}
	return err
}

// CommitNothing makes one attempt to commit a write through the member. The write changes no key and adds no revision.
func CommitNothing(ctx context.Context, m *harness.Member) error {
	client, err := m.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the request has completed by then
	return DeleteNothing(ctx, client)
}

// AdvanceLog commits Raft entries that change no key, until the member has applied the given index.
func AdvanceLog(ctx context.Context, m *harness.Member, index uint64) error {
	const senders = 16
	health, err := Health(ctx, m)
	if err != nil || health.Applied >= index {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for range senders {
		group.Go(func() error { return Tick(ctx, m, (index-health.Applied)/senders+1, 0) })
	}
	return group.Wait()
}

// Tick commits n Raft entries that change no key, one after the other and with a pause after each.
func Tick(ctx context.Context, via *harness.Member, n uint64, pause time.Duration) error {
	client, err := Dial(ctx, via)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	return tick(ctx, client, Request(via, "response"), n, pause)
}

// tick applies the request's time limits to each entry, because a slow cluster can need much longer for all of them.
func tick(ctx context.Context, client *clientv3.Client, request await.Request, n uint64, pause time.Duration) error {
	for range n {
		if err := await.Retry(ctx, request, func(ctx context.Context) error { return DeleteNothing(ctx, client) }); err != nil {
			return err
		}
		await.Sleep(ctx, pause)
	}
	return nil
}
