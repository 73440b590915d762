package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// This file has clients that watch a cluster and know nothing of disasters. After a recovery it finds out what they were told.

// WatchGroup are a plain watcher on every member, and an informer, which caches all keys, on the first. The zero value has none.
type WatchGroup struct{ all []*client }

type client struct {
	member     string
	caches     bool
	connection *clientv3.Client
	*Watcher
}

func (c *client) name() string {
	if c.caches {
		return "informer on " + c.member
	}
	return "watcher on " + c.member
}

// Start starts clients that have seen the changes of a lost cluster up to the last revision; 0 for new clients. Without informer there are
// watchers only. Close ends also those that were started before an error.
func (c *WatchGroup) Start(ctx context.Context, cluster *harness.Cluster, last int64, informer bool) error {
	for _, m := range cluster.Members() {
		if err := c.add(ctx, m, last, false); err != nil {
			return err
		}
	}
	if informer {
		return c.add(ctx, cluster.Members()[0], last, true)
	}
	return nil
}

func (c *WatchGroup) add(ctx context.Context, m *harness.Member, last int64, caches bool) error {
	connection, err := m.DialAny(ctx, harness.Patient) // most programs never check the cluster ID
	if err != nil {
		return fmt.Errorf("watch %s: %w", m.Name(), err)
	}
	spec := WatchSpec{Member: m.Name(), Caches: caches}
	if last > 0 {
		spec.From = last + 1
	}
	watcher, err := NewWatcher(ctx, connection, spec)
	if err != nil {
		return errors.Join(fmt.Errorf("watch %s: %w", m.Name(), err), connection.Close())
	}
	c.all = append(c.all, &client{member: m.Name(), caches: caches, connection: connection, Watcher: watcher})
	return nil
}

// Len returns the number of clients.
func (c *WatchGroup) Len() int { return len(c.all) }

// Close ends all clients.
func (c *WatchGroup) Close() error {
	var failures []error
	for _, one := range c.all {
		one.Watcher.Close()
		failures = append(failures, one.connection.Close())
	}
	return errors.Join(failures...)
}

const (
	// writesBeyond is the number of changes beyond the last revision that a client had seen.
	writesBeyond = 3
	// maxWrites bounds the writes up to there.
	maxWrites = 20_000
	// within bounds the wait for a client to receive the last change, or to be cancelled.
	within = 30 * time.Second
)

// Check writes to the new cluster, which began at this revision, until its revision is beyond everything that the clients have seen. It
// waits until each of them was cancelled or received the last write, and returns what they received.
func (c *WatchGroup) Check(ctx context.Context, newCluster *harness.Cluster, begin int64) (all []verify.Watch, err error) {
	var last int64
	for _, one := range c.all {
		m, err := newCluster.Member(one.member)
		if err != nil {
			m = newCluster.Members()[0] // the cluster has become smaller
		}
		endpoint, err := m.Endpoint(ctx)
		if err != nil {
			return nil, err
		}
		one.Move(endpoint.Client)
		last = max(last, one.Shown().Last)
	}
	own, err := newCluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return nil, err
	}
	defer own.Close() //nolint:errcheck // every call has been answered by then
	until, err := writeBeyond(ctx, own, max(last, begin))
	if err != nil {
		return nil, err
	}
	made, err := revisionsBetween(ctx, own, begin+1, until)
	if err != nil {
		return nil, err
	}
	for _, one := range c.all {
		seen := verify.Watch{Name: one.name(), Made: made, Until: until, Caches: one.caches}
		if err := one.awaitTold(ctx, until); err != nil {
			seen.Failure = err.Error()
		}
		if seen.Differences, seen.DifferingKeys, err = one.Differences(ctx, own); err != nil {
			return nil, err
		}
		one.testify(&seen, begin)
		all = append(all, seen)
	}
	return all, nil
}

// testify adds what the client received after the revision begin.
func (c *client) testify(seen *verify.Watch, begin int64) {
	shown := c.Shown()
	seen.Last, seen.Cancelled, seen.Clusters = shown.Last, shown.Cancelled, shown.Clusters
	if shown.Failure != "" {
		seen.Failure = shown.Failure
	}
	heard := slices.Compact(slices.Clone(shown.Heard))
	heard = slices.DeleteFunc(heard, func(rev int64) bool { return rev <= begin || rev > seen.Until })
	if seen.Heard = int64(len(heard)); seen.Heard > 0 {
		seen.FirstHeard = heard[0]
	}
}

// awaitTold waits until the client has received this revision, or its watch has ended.
func (c *client) awaitTold(ctx context.Context, until int64) error {
	return await.Until(ctx, await.Condition{
		Name: fmt.Sprintf("the %s to be told of revision %d, or cancelled", c.name(), until), Interval: 10 * time.Millisecond, Timeout: within,
	}, func(context.Context) error {
		select {
		case <-c.Ended():
			return nil
		default:
		}
		if at := c.Shown().Resumed; at < until {
			return fmt.Errorf("it is at %d", at)
		}
		return nil
	})
}

// writeBeyond writes until the revision is above the given one by writesBeyond, and returns the new revision.
func writeBeyond(ctx context.Context, client *clientv3.Client, revision int64) (until int64, err error) {
	for i := 0; until < revision+writesBeyond; i++ {
		if i == maxWrites {
			return until, fmt.Errorf("revision %d is more than %d writes away: write less after the backup", revision, maxWrites)
		}
		resp, err := client.Put(ctx, fmt.Sprintf("etcd-drill/watched/%d", i), "")
		if err != nil {
			return until, err
		}
		until = resp.Header.Revision
	}
	return until, nil
}

// revisionsBetween counts the revisions that a new watch shows between these two.
func revisionsBetween(ctx context.Context, client *clientv3.Client, from, until int64) (count int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var at int64
	for resp := range client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from)) {
		if err := resp.Err(); err != nil {
			return count, err
		}
		for _, event := range resp.Events {
			if event.Kv.ModRevision > at {
				at = event.Kv.ModRevision
				count++
			}
			if at >= until {
				return count, nil
			}
		}
	}
	return count, fmt.Errorf("a watch of its own ended at revision %d: %w", at, context.Cause(ctx))
}
