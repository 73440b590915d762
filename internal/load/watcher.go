package load

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/keypage"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Watcher is a client that watches keys, like most programs: it continues after the last change that it was told of when its server was
// away, and never checks the cluster ID. With a cache it is like a Kubernetes informer: it lists all keys, watches from there, and lists
// again when its watch is cancelled because its revision is compacted.
type Watcher struct {
	client *clientv3.Client
	spec   WatchSpec
	home   identity.ClusterID // the first cluster; 0 if the watcher never knew it
	cancel context.CancelFunc
	ended  chan struct{}
	digest func([]byte) string

	mu      sync.Mutex
	shown   WatchState
	order   order
	silence ledger.Silence
	cache   map[ledger.Key]cached // nil without one
}

// WatchSpec says what to watch.
type WatchSpec struct {
	Member string // for messages
	// From is the first revision, which may lie in the past or future. If it is 0, the watcher reads the revision of the cluster and watches
	// from the next one. It does not leave that to etcd: a watch without a start is told of the revision in its created response or not,
	// whatever happens first (server/etcdserver/api/v3rpc/watch.go), and again after a reconnect (client/v3/watch.go, serveSubstream).
	From   int64
	Caches bool
	// Told, if set, is called with every change that does not lie before From. The Watch in it is ID.
	Told      func(ledger.WatchEvent)
	ID        int
	DigestKey []byte // of the values given to Told
}

// WatchState is what a Watcher has received.
type WatchState struct {
	// Last is the last revision that it received from the first cluster, Resumed the last from any.
	Last, Resumed int64
	// Heard are the revisions from other clusters than the first, in order.
	Heard []int64
	// Clusters are the clusters that answered, in order.
	Clusters []identity.ClusterID
	// Cancelled is the compaction revision with which its watch was cancelled, 0 if it was not. A Watcher without a cache then ends. Listed
	// counts how often it listed all keys.
	Cancelled int64
	Listed    int
	// Failure is any other reason for the end of its watch; empty for none.
	Failure string
}

// cached is the entry of a key in a cache.
type cached struct {
	mod    int64
	digest string
}

// NewWatcher starts a watcher and returns when the server has confirmed the watch. Close ends the watch and not the client, which must have
// no other watch if AskProgress is used: a progress notification goes to all watches of a client.
func NewWatcher(ctx context.Context, client *clientv3.Client, spec WatchSpec) (*Watcher, error) {
	w := &Watcher{client: client, spec: spec, ended: make(chan struct{}), digest: ledger.Digester(spec.DigestKey)}
	if spec.Caches {
		w.cache = map[ledger.Key]cached{}
	}
	w.begin(spec.From - 1)
	w.shown.Last = spec.From - 1
	if spec.From == 0 {
		if err := w.list(ctx); err != nil {
			return nil, fmt.Errorf("begin to watch: %w", err)
		}
		w.home, w.shown.Last = w.shown.Clusters[0], w.shown.Resumed
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	w.cancel = cancel
	begun := context.AfterFunc(ctx, cancel) // the client waits for a server that is away
	events := w.watch(running)
	var err error
	select { // the server confirms the watch immediately
	case resp := <-events:
		err = resp.Err()
	case <-ctx.Done():
	}
	if !begun() {
		err = context.Cause(ctx)
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("begin to watch: %w", err)
	}
	go w.run(running, events)
	return w, nil
}

// Close ends the watch.
func (w *Watcher) Close() {
	w.cancel()
	<-w.ended
}

// Move sets the address of the server.
func (w *Watcher) Move(clientURL string) { w.client.SetEndpoints(clientURL) }

// Shown returns what was received until now.
func (w *Watcher) Shown() WatchState {
	w.mu.Lock()
	defer w.mu.Unlock()
	shown := w.shown
	shown.Heard, shown.Clusters = slices.Clone(shown.Heard), slices.Clone(shown.Clusters)
	return shown
}

// Ended is closed when the watch has ended for good.
func (w *Watcher) Ended() <-chan struct{} { return w.ended }

func (w *Watcher) watch(ctx context.Context) clientv3.WatchChan {
	w.mu.Lock()
	from := w.shown.Resumed + 1
	w.mu.Unlock()
	return w.client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithCreatedNotify(), clientv3.WithProgressNotify())
}

// begin notes that all revisions up to this one are known. The caller holds the lock, or is the only one to know the Watcher.
func (w *Watcher) begin(revision int64) {
	w.shown.Resumed = revision
	w.order = order{from: revision + 1, broken: w.order.broken}
}

// run follows the watch until it ends. With a cache, it lists all keys again and starts a new watch if the revision was compacted.
func (w *Watcher) run(ctx context.Context, events clientv3.WatchChan) {
	defer close(w.ended)
	for w.follow(events) && w.cache != nil && await.Until(ctx, await.Condition{Name: "a list of all keys"}, w.list) == nil {
		events = w.watch(ctx)
	}
}

// follow receives all responses of the watch. It returns true if the watch was cancelled because its revision is compacted.
func (w *Watcher) follow(events clientv3.WatchChan) (compacted bool) {
	for resp := range events {
		w.mu.Lock()
		err := resp.Err()
		switch {
		case err == nil:
			w.take(resp)
		case resp.CompactRevision != 0:
			w.shown.Cancelled, compacted = resp.CompactRevision, true
		default:
			w.shown.Failure = err.Error()
		}
		w.mu.Unlock()
	}
	return compacted
}

// take records a response of the watch. The caller holds the lock.
func (w *Watcher) take(resp clientv3.WatchResponse) {
	cluster := identity.ClusterID(resp.Header.GetClusterId())
	w.meet(cluster)
	if resp.IsProgressNotify() {
		w.order.cover(resp.Header.GetRevision())
	}
	w.order.next()
	for _, event := range resp.Events {
		rev := event.Kv.ModRevision
		if w.order.take(rev) && w.spec.Told != nil {
			w.spec.Told(toldOf(w.spec.ID, event, w.digest))
		}
		w.shown.Resumed = max(w.shown.Resumed, rev)
		if cluster == w.home || w.home == 0 && w.spec.Told != nil {
			w.shown.Last = max(w.shown.Last, rev)
		} else {
			w.shown.Heard = append(w.shown.Heard, rev)
		}
		if w.cache == nil {
			continue
		}
		if event.Type == mvccpb.Event_DELETE {
			delete(w.cache, ledger.Key(event.Kv.Key))
		} else {
			w.cache[ledger.Key(event.Kv.Key)] = remember(event.Kv)
		}
	}
}

func toldOf(watch int, event *clientv3.Event, digest func([]byte) string) ledger.WatchEvent {
	told := ledger.WatchEvent{
		Watch:    watch,
		Received: time.Now().UnixNano(),
		Record:   ledger.RecordOf(event.Kv, event.Type == mvccpb.Event_DELETE, digest),
	}
	if event.PrevKv != nil {
		told.Before = ledger.KeyValueOf(event.PrevKv, digest(event.PrevKv.Value))
	}
	return told
}

func (w *Watcher) meet(cluster identity.ClusterID) {
	if n := len(w.shown.Clusters); n == 0 || w.shown.Clusters[n-1] != cluster {
		w.shown.Clusters = append(w.shown.Clusters, cluster)
	}
}

// remember uses a fixed key for the digest, because the digest never leaves this process.
func remember(kv *mvccpb.KeyValue) cached {
	return cached{mod: kv.ModRevision, digest: ledger.Digest([]byte("cache"), kv.Value)}
}

// list reads the current revision, and with a cache all keys at that revision.
func (w *Watcher) list(ctx context.Context) error {
	fresh := map[ledger.Key]cached{}
	at, cluster, err := eachKey(ctx, w.client, w.cache != nil, func(kv *mvccpb.KeyValue) { fresh[ledger.Key(kv.Key)] = remember(kv) })
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.meet(cluster)
	w.shown.Listed++
	w.begin(at)
	if w.cache != nil {
		w.cache = fresh
	}
	return nil
}

// pageKeys is the maximum number of keys in one response.
const pageKeys = 1000

// eachKey returns the current revision of the server. If visitAll is set, it visits all keys at that revision.
func eachKey(
	ctx context.Context, client *clientv3.Client, visitAll bool, visit func(*mvccpb.KeyValue),
) (at int64, cluster identity.ClusterID, err error) {
	resp, err := client.Get(ctx, "\x00", clientv3.WithCountOnly())
	if err != nil {
		return 0, 0, err
	}
	at, cluster = resp.Header.GetRevision(), identity.ClusterID(resp.Header.GetClusterId())
	if !visitAll {
		return at, cluster, nil
	}
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithRev(at), clientv3.WithLimit(pageKeys))
	}
	for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
		if err != nil {
			return 0, 0, err
		}
		for _, kv := range page.Kvs {
			visit(kv)
		}
	}
	return at, cluster, nil
}

// Differences counts the keys that differ between the cache and the server of this client, and returns the first few of them, sorted.
// Without a cache it returns 0.
func (w *Watcher) Differences(ctx context.Context, client *clientv3.Client) (count int64, some []ledger.Key, err error) {
	if w.cache == nil {
		return 0, nil, nil
	}
	store := map[ledger.Key]cached{}
	if _, _, err := eachKey(ctx, client, true, func(kv *mvccpb.KeyValue) { store[ledger.Key(kv.Key)] = remember(kv) }); err != nil {
		return 0, nil, fmt.Errorf("compare cache: %w", err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var differ []ledger.Key
	for key, held := range w.cache {
		if store[key] != held {
			differ = append(differ, key)
		}
		delete(store, key)
	}
	for key := range store {
		differ = append(differ, key)
	}
	slices.Sort(differ)
	return int64(len(differ)), differ[:min(len(differ), maxNamed)], nil
}

// maxNamed is the maximum number of keys that Differences returns.
const maxNamed = 5
