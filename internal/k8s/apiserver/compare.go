package apiserver

import (
	"context"
	"slices"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// Comparison is the result of comparing etcd with a kube-apiserver and with a client's cache.
type Comparison struct {
	Listed kubediff.Comparison // etcd compared with the objects that the server lists
	Cached kubediff.Comparison // etcd compared with the client's cache
	// Ahead is set if the server responds with a revision that etcd has not reached, so it still holds data that the restore lost.
	Ahead bool
}

// Equal reports whether no difference was found.
func (h Comparison) Equal() bool { return h.Listed.Equal() && h.Cached.Equal() }

// Compare compares the server's objects and the cache with etcd. It reads etcd both before and after, to allow for concurrent writes.
func (c *Cache) Compare(ctx context.Context, client clientv3.KV, prefix string, resources []Resource) (Comparison, error) {
	before, err := ReadKeys(ctx, client, prefix)
	if err != nil {
		return Comparison{}, err
	}
	before = steadyKeys(before)
	var listed []kubediff.Object
	var newest int64
	for _, r := range resources {
		objects, revision, err := c.client.listResource(ctx, r)
		if err != nil {
			return Comparison{}, err
		}
		listed = append(listed, objects...)
		if n, err := strconv.ParseInt(revision, 10, 64); err == nil {
			newest = max(newest, n)
		}
	}
	cached := c.Objects()
	after, err := ReadKeys(ctx, client, prefix)
	after = steadyKeys(after)
	return Comparison{
		Listed: kubediff.Compare(before, after, listed),
		Cached: kubediff.Compare(before, after, cached),
		Ahead:  newest > after.Revision,
	}, err
}

// StableResources returns the resources other than leases and events, which change constantly.
func StableResources(resources []Resource) (stable []Resource) {
	for _, r := range resources {
		if r.Name != "leases" && r.Name != "events" {
			stable = append(stable, r)
		}
	}
	return stable
}

// steadyKeys removes the keys of leases and events.
func steadyKeys(reading kubediff.Keyspace) kubediff.Keyspace {
	reading.Keys = slices.DeleteFunc(reading.Keys, func(key kubediff.Key) bool {
		return key.Resource() == "leases" || key.Resource() == "events"
	})
	return reading
}
