package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
)

// errWatchClosed reports that the client closed a watch channel without delivering an error.
var errWatchClosed = errors.New("the watch was closed unexpectedly")

// etcd sends a watch that is behind one batch of revisions every 100 ms, and reads the whole remaining history for it. It serves up to 512
// such watches with one read (server/storage/mvcc/watchable_store.go, syncWatchers), so each batch gets a watch of its own.
const (
	// batchRevisions is etcd's watchBatchMaxRevs. A build with a different value is only slower to read.
	batchRevisions = 1000
	// maxHistoryWatches limits the open watches, and with them the batches in memory.
	maxHistoryWatches = 128
)

// readHistory watches all keys from the compaction revision until it receives the write of the marker key (ReadSpec.MarkerKey), which the
// caller has written after the last revision to read.
//
// The marker is needed because nothing else reliably shows that the history is complete. A progress notification does not: before 3.4.25
// and 3.5.8, etcd responds to a progress request before it has sent all events (etcd issue 15220). Neither does an event beyond
// ReadSpec.Revision, because a corrupt record in the middle of the history can have any revision.
func (r *memberReader) readHistory(ctx context.Context) error {
	if r.spec.History == nil {
		return nil
	}
	h := historyReader{memberReader: r, next: max(r.spec.Compacted+1, 1)}
	for h.next <= r.spec.Revision {
		if err := h.readBatches(ctx); err != nil {
			return err
		}
	}
	return nil
}

// historyReader joins the batches of a history.
type historyReader struct {
	*memberReader
	next    int64 // revision after the batches so far
	lastRev int64 // revision of the last record
	nextSub int64 // sub-revision of the next record, if it also belongs to lastRev
}

// historyBatch is what one watch has received.
type historyBatch struct {
	records []ledger.Record // in the member's order
	through int64           // the last revision that the records cover
	err     error
}

// readBatches watches the next batches concurrently, and stores them in order.
func (h *historyReader) readBatches(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	var batches []chan historyBatch
	for from := h.next; from <= h.spec.Revision && len(batches) < maxHistoryWatches; from += batchRevisions {
		batch := make(chan historyBatch, 1)
		batches = append(batches, batch)
		wg.Go(func() { batch <- h.watchBatch(ctx, from) })
	}
	for _, batch := range batches {
		if err := h.storeBatch(<-batch); err != nil || h.next > h.spec.Revision {
			return err
		}
	}
	return nil
}

// watchBatch receives at least batchRevisions revisions, or else the rest of the history. Only the last record of a response tells how far
// the watch has come, so a corrupt revision before it neither ends the batch nor goes missing.
func (r *memberReader) watchBatch(ctx context.Context, from int64) (batch historyBatch) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	digest := ledger.Digester(r.spec.DigestKey)
	// The client reassembles fragments, so all events of a revision arrive together.
	for resp := range r.client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithFragment()) {
		if batch.err = r.checkWatchResponse(resp); batch.err != nil {
			return batch
		}
		for _, event := range resp.Events {
			switch {
			case event.Kv.ModRevision <= r.spec.Revision:
				batch.records = append(batch.records, ledger.RecordOf(event.Kv, event.Type == clientv3.EventTypeDelete, digest))
				batch.through = event.Kv.ModRevision
			case string(event.Kv.Key) == r.spec.MarkerKey:
				batch.through = r.spec.Revision
				return batch
			}
		}
		if batch.through >= from+batchRevisions-1 && batch.through < r.spec.Revision {
			return batch
		}
	}
	batch.err = errors.Join(errWatchClosed, context.Cause(ctx))
	return batch
}

// checkWatchResponse returns an error if the watch has failed, or if a different member has responded.
func (r *memberReader) checkWatchResponse(resp clientv3.WatchResponse) error {
	if resp.CompactRevision != 0 {
		return fmt.Errorf("the member has compacted up to revision %d: %w", resp.CompactRevision, resp.Err())
	}
	if err := resp.Err(); err != nil {
		return err
	}
	return r.checkIDs(resp.Header)
}

// storeBatch passes the records to ReadSpec.History, except those that an earlier batch has covered. A batch extends into the next one if
// revisions are missing or corrupt.
func (h *historyReader) storeBatch(batch historyBatch) error {
	for _, record := range batch.records {
		if record.Rev < h.next {
			continue
		}
		if err := h.storeRecord(record); err != nil {
			return err
		}
	}
	if batch.err != nil {
		return h.withProgress(batch.err)
	}
	h.next = max(h.next, batch.through+1)
	return nil
}

func (h *historyReader) storeRecord(record ledger.Record) error {
	if record.Rev < h.lastRev {
		h.result.OutOfOrder = true
	}
	if record.Rev != h.lastRev {
		h.lastRev = record.Rev
		h.nextSub = 0
	}
	record.Sub = h.nextSub
	if err := h.spec.History(record); err != nil {
		return fmt.Errorf("store record %d/%d: %w", record.Rev, record.Sub, err)
	}
	h.nextSub++
	h.result.Records++
	return nil
}

// withProgress annotates err with how much of the history was received.
func (h *historyReader) withProgress(err error) error {
	return fmt.Errorf("%w (records received: %d, last revision: %d)", err, h.result.Records, h.lastRev)
}

// sortHistory sorts the history file at path by revision and renumbers the sub-revisions, so that it can be compared with an intact
// history. Temporary files go in spillDir.
func sortHistory(path, spillDir string) (err error) {
	spill := &ledgerfile.Spill{Dir: spillDir}
	defer func() { err = errors.Join(err, spill.Close()) }()
	byRevision := func(a, b ledger.Record) int { return cmp.Compare(a.Rev, b.Rev) }
	sorted, err := ledger.Sort(ledgerfile.Read[ledger.Record](path), byRevision, spill.File)
	if err != nil {
		return err
	}
	sortedPath := filepath.Join(filepath.Dir(path), "sorted-"+filepath.Base(path)) // keeps the suffix, which selects the encoding
	err = ledgerfile.Write(sortedPath, func(write func(ledger.Record) error) error {
		previous := ledger.Record{Sub: -1}
		for record, err := range sorted {
			if err != nil {
				return err
			}
			record.Sub = 0
			if record.Rev == previous.Rev {
				record.Sub = previous.Sub + 1
			}
			previous = record
			if err := write(record); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, os.Rename(sortedPath, path))
}
