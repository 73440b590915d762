package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Watcher watches all keys in the way that most applications do: after a disconnect, it resumes after the last event that it received, and
// it never checks the cluster ID.
//
// A caching Watcher behaves like a Kubernetes informer. It lists all keys, watches from that revision, and lists them again if its watch is
// canceled because of a compaction.
type Watcher struct {
	client       *clientv3.Client
	watches      clientv3.Watcher // not the client's, whose stream stays open if a watch is canceled before its confirmation
	spec         WatchSpec
	firstCluster identity.ClusterID // the cluster that served the initial list; 0 if WatchSpec.From was set
	cancel       context.CancelFunc
	done         chan struct{}
	digest       func([]byte) string

	mu    sync.Mutex
	state WatchState
	order orderChecker
	stall ledger.Stall
	cache watchCache // nil unless WatchSpec.Caches is set
}

// WatchSpec configures a Watcher.
type WatchSpec struct {
	Member string // member name, for messages
	// From is the start revision, which may be in the past or the future. If it is 0, the watcher reads the cluster's revision and starts
	// at the next one.
	//
	// The watcher always sends an explicit start revision, because the first event is unpredictable without one. etcd may or may not send
	// the events of the revision in its created response (server/etcdserver/api/v3rpc/watch.go), and the client can deliver them again
	// after a reconnect (client/v3/watch.go, serveSubstream).
	From int64
	// Caches makes the watcher keep a cache of all keys, like an informer.
	Caches bool
	// OnEvent, if set, is called for each event at or after the start revision.
	OnEvent   func(ledger.WatchEvent)
	ID        int    // watch ID for the events passed to OnEvent
	DigestKey []byte // key for the value digests in those events
}

// WatchState describes the responses that a Watcher has received.
type WatchState struct {
	// FirstClusterRevision is the last revision received from the cluster that the watcher started on.
	FirstClusterRevision int64
	// Revision is the last revision received from any cluster. The watch resumes after it.
	Revision int64
	// OtherClusterRevisions lists the revision of each event received from a different cluster, in order of arrival.
	OtherClusterRevisions []int64
	// Clusters lists the clusters that responded, in order.
	Clusters []identity.ClusterID
	// CompactRevision is the compaction revision with which the watch was canceled, or 0. A Watcher without a cache stops at that point.
	CompactRevision int64
	// Lists is the number of times that the watcher listed the keys.
	Lists int
	// Error is the error that ended the watch, other than a compaction. It is empty if there was none.
	Error string
}

// NewWatcher starts a watcher and waits until the server has confirmed the watch. The watcher keeps running after ctx is done, until Close
// is called.
func NewWatcher(ctx context.Context, client *clientv3.Client, spec WatchSpec) (*Watcher, error) {
	w := &Watcher{
		client:  client,
		watches: clientv3.NewWatcher(client),
		spec:    spec,
		done:    make(chan struct{}),
		digest:  ledger.Digester(spec.DigestKey),
	}
	if spec.Caches {
		w.cache = watchCache{}
	}
	w.resumeAfter(spec.From - 1)
	w.state.FirstClusterRevision = spec.From - 1
	if spec.From == 0 {
		if err := w.list(ctx); err != nil {
			return nil, fmt.Errorf("start watch: %w", err)
		}
		w.firstCluster = w.state.Clusters[0]
		w.state.FirstClusterRevision = w.state.Revision
	}
	watchCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	w.cancel = cancel
	// The client blocks while the server is unreachable, so ctx must be able to cancel the watch until it is confirmed.
	detach := context.AfterFunc(ctx, cancel)
	responses := w.watch(watchCtx)
	var err error
	select {
	case created := <-responses:
		err = created.Err()
	case <-ctx.Done():
	}
	if !detach() {
		err = context.Cause(ctx)
	}
	if err != nil {
		w.closeStream()
		return nil, fmt.Errorf("start watch: %w", err)
	}
	go w.run(watchCtx, responses)
	return w, nil
}

// Close stops the watcher. It does not close the client.
func (w *Watcher) Close() {
	w.closeStream()
	<-w.done
}

// closeStream ends the watch and its stream, which would delay the member's graceful shutdown.
func (w *Watcher) closeStream() {
	w.cancel()
	_ = w.watches.Close() // returns the error with which the stream has ended
}

// SetEndpoint points the watcher's client at a different server.
func (w *Watcher) SetEndpoint(clientURL string) { w.client.SetEndpoints(clientURL) }

// State returns a copy of the watcher's current state.
func (w *Watcher) State() WatchState {
	w.mu.Lock()
	defer w.mu.Unlock()
	state := w.state
	state.OtherClusterRevisions = slices.Clone(state.OtherClusterRevisions)
	state.Clusters = slices.Clone(state.Clusters)
	return state
}

// Done returns a channel that is closed when the watcher has stopped permanently.
func (w *Watcher) Done() <-chan struct{} { return w.done }

// RequestProgress requests a progress notification, which reports the revision up to which the watch has received all events.
func (w *Watcher) RequestProgress(ctx context.Context) error { return w.watches.RequestProgress(ctx) }

// Await waits until the watcher has reached revision. It fails if the watch ends, ctx is done or the member is unreachable. It also fails
// if the member keeps reporting that it has the revision without delivering it; the summary that Recorder.End returns records that case.
func (w *Watcher) Await(ctx context.Context, revision int64) error {
	stall, err := waitForEvents(ctx, w.client, w.spec.Member, revision, w.position)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stall = stall
	return err
}

// position returns the revision that the watcher has reached. It also returns a permanent error if the watcher has stopped.
func (w *Watcher) position() (int64, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case <-w.done:
		return w.order.reachedRevision(), await.Permanent(w.stopReason())
	default:
		return w.order.reachedRevision(), nil
	}
}

// stopReason returns an error that explains why the watcher has stopped. The caller must hold w.mu.
func (w *Watcher) stopReason() error {
	switch {
	case w.state.Error != "":
		return fmt.Errorf("the watch failed: %s", w.state.Error)
	case w.state.CompactRevision != 0 && !w.spec.Caches: // a caching watcher continues after a compaction
		return fmt.Errorf("the watch was canceled because of a compaction at revision %d", w.state.CompactRevision)
	}
	return errors.New("the watch was closed")
}

// summary describes the watch so far, for verification.
func (w *Watcher) summary() ledger.Watch {
	w.mu.Lock()
	defer w.mu.Unlock()
	return ledger.Watch{
		ID:         w.spec.ID,
		Member:     w.spec.Member,
		From:       w.order.start,
		Last:       w.order.last,
		OutOfOrder: w.order.violation,
		Stall:      w.stall,
	}
}

// watch starts a watch of all keys after the last revision received.
func (w *Watcher) watch(ctx context.Context) clientv3.WatchChan {
	w.mu.Lock()
	from := w.state.Revision + 1
	w.mu.Unlock()
	return w.watches.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithCreatedNotify(), clientv3.WithProgressNotify())
}

// resumeAfter makes the next watch start after revision. The caller must hold w.mu or have exclusive access to w.
func (w *Watcher) resumeAfter(revision int64) {
	w.state.Revision = revision
	w.order = orderChecker{start: revision + 1, violation: w.order.violation}
}

// run receives responses until the watch ends. If a compaction ended it, a caching watcher lists all keys and starts a new watch.
func (w *Watcher) run(ctx context.Context, responses clientv3.WatchChan) {
	defer close(w.done)
	for {
		compacted := w.receive(responses)
		if !compacted || !w.spec.Caches {
			return
		}
		if err := await.Until(ctx, await.Condition{Name: "the informer to relist all keys"}, w.list); err != nil {
			return
		}
		responses = w.watch(ctx)
	}
}

// receive handles responses until the channel is closed. It reports whether the watch was canceled because of a compaction.
func (w *Watcher) receive(responses clientv3.WatchChan) (compacted bool) {
	for resp := range responses {
		w.mu.Lock()
		err := resp.Err()
		switch {
		case err == nil:
			w.handleResponse(resp)
		case resp.CompactRevision != 0:
			w.state.CompactRevision = resp.CompactRevision
			compacted = true
		default:
			w.state.Error = err.Error()
		}
		w.mu.Unlock()
	}
	return compacted
}

// handleResponse updates the state and the cache. The caller must hold w.mu.
func (w *Watcher) handleResponse(resp clientv3.WatchResponse) {
	cluster := identity.ClusterID(resp.Header.GetClusterId())
	w.recordCluster(cluster)
	// A watcher with an explicit start revision never learns its first cluster. If it has an OnEvent callback, it belongs to a Recorder,
	// which observes a single cluster, so all of its events count as coming from the first cluster. Otherwise, it simulates a client whose
	// first cluster has been lost, so all of its events come from a different cluster.
	watchesSingleCluster := w.firstCluster == 0 && w.spec.OnEvent != nil
	fromFirstCluster := cluster == w.firstCluster || watchesSingleCluster
	if resp.IsProgressNotify() {
		w.order.recordProgress(resp.Header.GetRevision())
	}
	w.order.startResponse()
	for _, event := range resp.Events {
		revision := event.Kv.ModRevision
		if w.order.checkEvent(revision) && w.spec.OnEvent != nil {
			w.spec.OnEvent(newWatchEvent(w.spec.ID, event, w.digest))
		}
		w.state.Revision = max(w.state.Revision, revision)
		if fromFirstCluster {
			w.state.FirstClusterRevision = max(w.state.FirstClusterRevision, revision)
		} else {
			w.state.OtherClusterRevisions = append(w.state.OtherClusterRevisions, revision)
		}
		if w.spec.Caches {
			w.cache.apply(event)
		}
	}
}

// recordCluster appends cluster to the list of clusters, unless it is already the last element. The caller must hold w.mu.
func (w *Watcher) recordCluster(cluster identity.ClusterID) {
	if n := len(w.state.Clusters); n == 0 || w.state.Clusters[n-1] != cluster {
		w.state.Clusters = append(w.state.Clusters, cluster)
	}
}

// list reads the current revision and makes the next watch start after it. A caching watcher also reloads its cache at that revision.
func (w *Watcher) list(ctx context.Context) error {
	header, err := currentHeader(ctx, w.client)
	if err != nil {
		return err
	}
	var cache watchCache
	if w.spec.Caches {
		if cache, err = loadCache(ctx, w.client, header.GetRevision()); err != nil {
			return err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recordCluster(identity.ClusterID(header.GetClusterId()))
	w.state.Lists++
	w.resumeAfter(header.GetRevision())
	w.cache = cache
	return nil
}

// newWatchEvent converts an event that has just been received to its ledger form.
func newWatchEvent(watchID int, event *clientv3.Event, digest func([]byte) string) ledger.WatchEvent {
	converted := ledger.WatchEvent{
		Watch:    watchID,
		Received: time.Now().UnixNano(),
		Record:   ledger.RecordOf(event.Kv, event.Type == clientv3.EventTypeDelete, digest),
	}
	if event.PrevKv != nil {
		converted.PrevKV = ledger.KeyValueOf(event.PrevKv, digest(event.PrevKv.Value))
	}
	return converted
}
