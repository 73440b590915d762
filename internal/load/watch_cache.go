package load

import (
	"context"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

const (
	// pageKeys is the maximum number of keys per range request when a cache is loaded.
	pageKeys = 1000
	// maxExampleKeys is the maximum number of keys that Watcher.Differences returns.
	maxExampleKeys = 5
)

// watchCache is a caching Watcher's copy of the keyspace.
type watchCache map[ledger.Key]cacheEntry

type cacheEntry struct {
	modRevision int64
	digest      string
}

func (c watchCache) put(kv *mvccpb.KeyValue) {
	// A fixed digest key is sufficient, because the digest never leaves this process.
	c[ledger.Key(kv.Key)] = cacheEntry{modRevision: kv.ModRevision, digest: ledger.Digest([]byte("cache"), kv.Value)}
}

// apply updates the cache with a watch event.
func (c watchCache) apply(event *clientv3.Event) {
	if event.Type == clientv3.EventTypeDelete {
		delete(c, ledger.Key(event.Kv.Key))
		return
	}
	c.put(event.Kv)
}

// currentHeader returns the response header of a linearizable read, which contains the current revision and the cluster ID.
func currentHeader(ctx context.Context, client *clientv3.Client) (*pb.ResponseHeader, error) {
	resp, err := client.Get(ctx, keypage.FirstKey, clientv3.WithCountOnly())
	if err != nil {
		return nil, err
	}
	return resp.Header, nil
}

// loadCache reads all keys at the given revision.
func loadCache(ctx context.Context, client *clientv3.Client, revision int64) (watchCache, error) {
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithRev(revision), clientv3.WithLimit(pageKeys))
	}
	cache := watchCache{}
	for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
		if err != nil {
			return nil, err
		}
		for _, kv := range page.Kvs {
			cache.put(kv)
		}
	}
	return cache, nil
}

// Differences compares the watcher's cache with the keys that client currently reads. It returns the number of keys that differ and the
// first few of them in sorted order. A watcher without a cache has no differences.
func (w *Watcher) Differences(ctx context.Context, client *clientv3.Client) (count int64, examples []ledger.Key, err error) {
	if !w.spec.Caches {
		return 0, nil, nil
	}
	header, err := currentHeader(ctx, client)
	if err != nil {
		return 0, nil, fmt.Errorf("compare cache: %w", err)
	}
	actual, err := loadCache(ctx, client, header.GetRevision())
	if err != nil {
		return 0, nil, fmt.Errorf("compare cache: %w", err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var differing []ledger.Key
	for key, cached := range w.cache {
		if actual[key] != cached {
			differing = append(differing, key)
		}
	}
	for key := range actual {
		if _, cached := w.cache[key]; !cached {
			differing = append(differing, key)
		}
	}
	slices.Sort(differing)
	return int64(len(differing)), differing[:min(len(differing), maxExampleKeys)], nil
}
