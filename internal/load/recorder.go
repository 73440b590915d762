package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Recorder records the read responses and watch events that clients receive from a cluster, so that they can be checked against the ledger.
// It is safe for concurrent use.
//
// Reads cover only the shared keys, which are the few keys under ledger.SharedPrefix that all workers write.
type Recorder struct {
	digestKey       []byte
	sharedStates    keyStates
	latestRevision  atomic.Int64 // highest revision that any client has seen
	latestSharedPut atomic.Int64 // highest revision of an acknowledged put of a shared key
	readCount       atomic.Int64 // number of recorded reads
	eventCount      atomic.Int64 // number of recorded watch events

	mu          sync.Mutex
	baseline    ledger.InitialState
	reads       *ledger.Sorter[ledger.Read]
	events      *ledger.Sorter[ledger.WatchEvent]
	watches     []ledger.Watch    // finished watches
	openedAt    map[int]time.Time // by ID, for the unfinished watches
	lastWatchID int
}

// NewRecorder returns an empty Recorder. The digest key must be the one that is used for the ledger. Data that does not fit in memory is
// spilled to scratch.
func NewRecorder(digestKey []byte, scratch ledger.Scratch) *Recorder {
	compareReads := func(a, b ledger.Read) int { return cmp.Compare(a.At, b.At) }
	compareEvents := func(a, b ledger.WatchEvent) int {
		return cmp.Or(cmp.Compare(a.Record.Rev, b.Record.Rev), cmp.Compare(a.Watch, b.Watch))
	}
	return &Recorder{
		digestKey: digestKey,
		openedAt:  map[int]time.Time{},
		reads:     ledger.NewSorter(compareReads, scratch),
		events:    ledger.NewSorter(compareEvents, scratch),
	}
}

// Begin reads the current state of the shared keys as the baseline for all later responses. Call it before any reads or watches.
func (r *Recorder) Begin(ctx context.Context, client *clientv3.Client) error {
	resp, err := client.Get(ctx, ledger.SharedPrefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("read the shared keys: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.baseline = ledger.InitialState{Revision: resp.Header.Revision}
	for _, kv := range resp.Kvs {
		r.baseline.Pairs = append(r.baseline.Pairs, ledger.KeyValueOf(kv, ledger.Digest(r.digestKey, kv.Value)))
	}
	return nil
}

// baselineRevision returns the revision at which Begin read the shared keys.
func (r *Recorder) baselineRevision() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.baseline.Revision
}

// RecordRevision records the revision in a write response. Later linearizable reads must not return an older revision.
func (r *Recorder) RecordRevision(revision int64) { storeMax(&r.latestRevision, revision) }

// LatestRevision returns the highest revision that any client has seen.
func (r *Recorder) LatestRevision() int64 { return r.latestRevision.Load() }

// Read sends reads of the shared keys and records the responses. Several reads are sent as one transaction, and must either all be
// serializable or all be linearizable. The caller fills in the request fields, including At to read an older revision.
func (r *Recorder) Read(ctx context.Context, client *clientv3.Client, reads ...ledger.Read) error {
	floor := r.latestRevision.Load()
	header, responses, err := sendReads(ctx, client, reads)
	if err != nil {
		return err
	}
	for i, read := range reads {
		read.Floor = floor
		r.recordRead(read, header, responses[i])
	}
	return nil
}

// Watch starts a watcher whose events are recorded. Call End to stop it.
func (r *Recorder) Watch(ctx context.Context, client *clientv3.Client, spec WatchSpec) (*Watcher, error) {
	spec.ID = r.newWatchID()
	spec.DigestKey = r.digestKey
	spec.OnEvent = r.recordEvent
	return NewWatcher(ctx, client, spec)
}

// End stops a watcher that was started by Watch. It records the watcher's summary and returns it.
func (r *Recorder) End(w *Watcher) ledger.Watch {
	w.Close()
	summary := w.summary()
	r.recordWatch(summary)
	return summary
}

// History returns everything that was recorded. Call it after all clients have stopped.
func (r *Recorder) History() ledger.ClientHistory {
	r.mu.Lock()
	defer r.mu.Unlock()
	slices.SortFunc(r.watches, func(a, b ledger.Watch) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.ID, b.ID)) })
	return ledger.ClientHistory{
		Initial: r.baseline,
		Reads:   r.reads.Sorted(),
		Events:  r.events.Sorted(),
		Watches: r.watches,
	}
}

func (r *Recorder) newWatchID() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastWatchID++
	r.openedAt[r.lastWatchID] = time.Now()
	return r.lastWatchID
}

// recordRead records a read and its response. If the read was at the current revision, it also updates the states of the shared keys.
func (r *Recorder) recordRead(read ledger.Read, header *pb.ResponseHeader, resp *pb.RangeResponse) {
	read.Revision = header.GetRevision()
	storeMax(&r.latestRevision, read.Revision)
	isCurrent := read.At == 0
	if isCurrent {
		read.At = read.Revision
	}
	read.Count = resp.Count
	read.More = resp.More
	for _, kv := range resp.Kvs {
		if read.KeysOnly && len(kv.Value) == 0 {
			pair := ledger.KeyValueOf(kv, "")
			pair.Lease = 0 // some etcd versions omit the lease from keys-only responses
			read.Pairs = append(read.Pairs, pair)
			continue
		}
		if isCurrent {
			r.sharedStates.update(string(kv.Key), keyState{
				value:          kv.Value,
				createRevision: kv.CreateRevision,
				modRevision:    kv.ModRevision,
				version:        kv.Version,
				lease:          kv.Lease,
			})
		}
		read.Pairs = append(read.Pairs, ledger.KeyValueOf(kv, ledger.Digest(r.digestKey, kv.Value)))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reads.Add(read)
	r.readCount.Add(1)
}

func (r *Recorder) recordEvent(event ledger.WatchEvent) {
	storeMax(&r.latestRevision, event.Record.Rev)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events.Add(event)
	r.eventCount.Add(1)
}

// recordWatch records the summary of a finished watch.
func (r *Recorder) recordWatch(watch ledger.Watch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	watch.Open = ledger.Period{From: r.openedAt[watch.ID], To: time.Now()}
	delete(r.openedAt, watch.ID)
	r.watches = append(r.watches, watch)
}

// storeMax atomically sets value to revision if revision is greater.
func storeMax(value *atomic.Int64, revision int64) {
	for {
		current := value.Load()
		if current >= revision || value.CompareAndSwap(current, revision) {
			return
		}
	}
}
