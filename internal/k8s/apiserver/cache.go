package apiserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Cache holds all objects of some resources, as controllers, kubelets and operators do: it lists them once, and then only watches. After a
// broken connection it watches from the last revision that it has seen. It lists again only if the server says that this is compacted
// (client-go's tools/cache/reflector.go).
type Cache struct {
	client  *Client
	cancel  context.CancelFunc
	running sync.WaitGroup
	mu      sync.Mutex
	objects map[string]map[string]kubediff.Object // by resource and place
}

// Cache returns a cache that has listed everything. The caller closes it.
func (c *Client) Cache(ctx context.Context, resources []Resource) (*Cache, error) {
	watching, cancel := context.WithCancel(context.WithoutCancel(ctx))
	cache := &Cache{client: c, cancel: cancel, objects: map[string]map[string]kubediff.Object{}}
	for _, r := range resources {
		revision, err := cache.list(ctx, r)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("list %s: %w", r, err), cache.Close())
		}
		cache.running.Go(func() { cache.follow(watching, r, revision) })
	}
	return cache, nil
}

// Close ends the watches.
func (c *Cache) Close() error {
	c.cancel()
	c.running.Wait()
	return nil
}

// Objects returns what the cache holds now.
func (c *Cache) Objects() (all []kubediff.Object) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, objects := range c.objects {
		all = slices.AppendSeq(all, maps.Values(objects))
	}
	return all
}

func (c *Cache) list(ctx context.Context, r Resource) (revision string, err error) {
	objects, revision, err := c.client.listOne(ctx, r)
	if err != nil {
		return "", err
	}
	held := map[string]kubediff.Object{}
	for _, object := range objects {
		held[object.String()] = object
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.objects[r.String()] = held
	return revision, nil
}

// errExpired marks a revision from which the server cannot watch.
var errExpired = errors.New("the revision is too old")

// retryAfter is the pause after a broken watch.
const retryAfter = 200 * time.Millisecond

func (c *Cache) follow(ctx context.Context, r Resource, revision string) {
	for ctx.Err() == nil {
		next, err := c.watch(ctx, r, revision)
		revision = next
		if errors.Is(err, errExpired) {
			if listed, err := c.list(ctx, r); err == nil {
				revision = listed
				continue
			}
		}
		await.Sleep(ctx, retryAfter)
	}
}

// watch applies changes until the connection ends. It returns the last revision that it has seen.
func (c *Cache) watch(ctx context.Context, r Resource, revision string) (string, error) {
	query := url.Values{"watch": {"true"}, "allowWatchBookmarks": {"true"}, "resourceVersion": {revision}}
	answer, err := c.client.Open(ctx, http.MethodGet, r.path("", "")+"?"+query.Encode(), "", nil)
	if kubeclient.IsStatus(err, http.StatusGone) {
		return revision, errExpired
	}
	if err != nil {
		return revision, err
	}
	defer answer.Close() //nolint:errcheck // it was read
	for events := json.NewDecoder(answer); ; {
		var event struct {
			Type   string
			Object struct {
				item
				Code int // of an ERROR
			}
		}
		if err := events.Decode(&event); err != nil {
			return revision, err
		}
		if event.Type == "ERROR" {
			if event.Object.Code == http.StatusGone {
				err = errExpired
			}
			return revision, err
		}
		if event.Type == "" {
			return revision, nil // an answer that is no event
		}
		revision = event.Object.Metadata.ResourceVersion
		if event.Type != "BOOKMARK" {
			c.apply(r, event.Type, event.Object.object(r))
		}
	}
}

func (c *Cache) apply(r Resource, change string, object kubediff.Object) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if change == "DELETED" {
		delete(c.objects[r.String()], object.String())
		return
	}
	c.objects[r.String()][object.String()] = object
}
