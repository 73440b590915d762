package apiserver

import (
	"context"
	"slices"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// Held compares etcd with what the server lists, and with what a client holds that has listed it before.
type Held struct {
	Listed, Cached kubediff.Comparison
	// Ahead is set if the server answers with a revision that etcd has not reached: it holds what a restore has lost.
	Ahead bool
}

// Equal reports whether no difference was found.
func (h Held) Equal() bool { return h.Listed.Equal() && h.Cached.Equal() }

// Compare reads etcd, then the server and the cache, and then etcd again.
func (c *Cache) Compare(ctx context.Context, client clientv3.KV, prefix string, resources []Resource) (Held, error) {
	before, err := ReadKeys(ctx, client, prefix)
	if err != nil {
		return Held{}, err
	}
	before = steady(before)
	var listed []kubediff.Object
	var newest int64
	for _, r := range resources {
		objects, revision, err := c.client.listOne(ctx, r)
		if err != nil {
			return Held{}, err
		}
		listed = append(listed, objects...)
		if n, err := strconv.ParseInt(revision, 10, 64); err == nil {
			newest = max(newest, n)
		}
	}
	cached := c.Objects()
	after, err := ReadKeys(ctx, client, prefix)
	after = steady(after)
	return Held{
		Listed: kubediff.Compare(before, after, listed), Cached: kubediff.Compare(before, after, cached),
		Ahead: newest > after.Revision,
	}, err
}

// Steady returns the resources without leases and events, which are written all the time.
func Steady(resources []Resource) (steady []Resource) {
	for _, r := range resources {
		if r.Name != "leases" && r.Name != "events" {
			steady = append(steady, r)
		}
	}
	return steady
}

func steady(reading kubediff.Reading) kubediff.Reading {
	reading.Keys = slices.DeleteFunc(reading.Keys, func(key kubediff.Key) bool {
		return key.Resource() == "leases" || key.Resource() == "events"
	})
	return reading
}
