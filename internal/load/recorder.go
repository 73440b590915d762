package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Recorder keeps what the readers and watchers of a cluster are told. It is safe for concurrent use.
type Recorder struct {
	digestKey []byte
	notes     notebook
	newest    atomic.Int64 // the greatest revision of which any client was told
	shared    atomic.Int64 // the same of a put of a shared key

	mu      sync.Mutex
	begin   ledger.Begin
	reads   *ledger.Sorter[ledger.Read]
	told    *ledger.Sorter[ledger.WatchEvent]
	watches []ledger.Watch
	count   int // of watches that have begun
}

// NewRecorder returns an empty Recorder. The key is that of the digests in the ledger of the same clients. What does not fit into memory
// goes to the scratch space.
func NewRecorder(digestKey []byte, scratch ledger.Scratch) *Recorder {
	return &Recorder{
		digestKey: digestKey,
		reads:     ledger.NewSorter(func(a, b ledger.Read) int { return cmp.Compare(a.At, b.At) }, scratch),
		told: ledger.NewSorter(func(a, b ledger.WatchEvent) int {
			return cmp.Or(cmp.Compare(a.Record.Rev, b.Record.Rev), cmp.Compare(a.Watch, b.Watch))
		}, scratch),
	}
}

// Begin reads the state of the shared keys. What clients are told of later revisions is kept. Call it first.
func (r *Recorder) Begin(ctx context.Context, client *clientv3.Client) error {
	resp, err := client.Get(ctx, ledger.SharedPrefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("read the shared keys: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begin = ledger.Begin{Revision: resp.Header.Revision}
	for _, kv := range resp.Kvs {
		r.begin.Pairs = append(r.begin.Pairs, ledger.KeyValueOf(kv, ledger.Digest(r.digestKey, kv.Value)))
	}
	return nil
}

// Began returns the revision of the state that Begin has read.
func (r *Recorder) Began() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.begin.Revision
}

// Acknowledged notes the revision in the answer to a write. No later linearizable read may be older.
func (r *Recorder) Acknowledged(revision int64) { raise(&r.newest, revision) }

// Newest returns the greatest revision of which any client was told.
func (r *Recorder) Newest() int64 { return r.newest.Load() }

// Read reads shared keys, several ranges in one transaction. The caller has filled in the requests: At for an older revision, Serializable
// for an answer of the member alone, which then all of them ask for.
func (r *Recorder) Read(ctx context.Context, client *clientv3.Client, reads ...ledger.Read) error {
	floor := r.newest.Load()
	header, answers, err := ask(ctx, client, reads)
	if err != nil {
		return err
	}
	for i, read := range reads {
		read.Floor = floor
		r.answered(read, header, answers[i])
	}
	return nil
}

// Watch starts a watch. End ends it.
func (r *Recorder) Watch(ctx context.Context, client *clientv3.Client, spec WatchSpec) (*Watcher, error) {
	r.mu.Lock()
	r.count++
	spec.ID, spec.DigestKey, spec.Told = r.count, r.digestKey, r.hear
	r.mu.Unlock()
	return NewWatcher(ctx, client, spec)
}

// End ends a watch and keeps what it was told of.
func (r *Recorder) End(w *Watcher) ledger.Watch {
	w.Close()
	watch := w.Watch()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watches = append(r.watches, watch)
	return watch
}

// raise sets the value to the revision if that is greater.
func raise(value *atomic.Int64, revision int64) {
	for seen := value.Load(); seen < revision && !value.CompareAndSwap(seen, revision); seen = value.Load() {
	}
}

// answered keeps the answer to a read.
func (r *Recorder) answered(read ledger.Read, header *pb.ResponseHeader, answer *pb.RangeResponse) {
	read.Revision = header.GetRevision()
	raise(&r.newest, read.Revision)
	current := read.At == 0
	read.At = cmp.Or(read.At, read.Revision)
	read.Count, read.More = answer.Count, answer.More
	for _, kv := range answer.Kvs {
		if read.KeysOnly && len(kv.Value) == 0 {
			pair := ledger.KeyValueOf(kv, "")
			pair.Lease = 0 // some versions leave it out
			read.Pairs = append(read.Pairs, pair)
			continue
		}
		if current {
			r.notes.note(string(kv.Key), known{
				value: kv.Value, created: kv.CreateRevision, modified: kv.ModRevision, version: kv.Version, lease: kv.Lease,
			})
		}
		read.Pairs = append(read.Pairs, ledger.KeyValueOf(kv, ledger.Digest(r.digestKey, kv.Value)))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reads.Add(read)
}

// hear keeps a change of which a watch was told.
func (r *Recorder) hear(told ledger.WatchEvent) {
	raise(&r.newest, told.Record.Rev)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.told.Add(told)
}

// Answers returns everything when all clients have ended.
func (r *Recorder) Answers() ledger.ClientHistory {
	r.mu.Lock()
	defer r.mu.Unlock()
	slices.SortFunc(r.watches, func(a, b ledger.Watch) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.ID, b.ID)) })
	return ledger.ClientHistory{Begin: r.begin, Reads: r.reads.Sorted(), Told: r.told.Sorted(), Watches: r.watches}
}
