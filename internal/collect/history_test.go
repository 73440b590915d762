package collect

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// storedRecord is a record in a member's database. Its claimed revision differs from its position if it is corrupt.
type storedRecord struct{ position, claimed int64 }

// batchingMember serves watches as etcd's syncWatchers does. The marker follows the records.
type batchingMember struct {
	clientv3.Watcher
	records   []storedRecord
	batchSize int
	failsFrom int64 // a watch that starts at this revision is closed without a response
	watches   atomic.Int64
}

func (m *batchingMember) revision() int64 { return m.records[len(m.records)-1].position }

// batch returns the events that a watch at the revision receives next, and the revision at which it continues.
func (m *batchingMember) batch(from int64) (events []*clientv3.Event, next int64) {
	revisions := 0
	for _, record := range m.records {
		if record.position < from || record.claimed < from {
			continue
		}
		if len(events) == 0 || record.claimed > events[len(events)-1].Kv.ModRevision {
			if revisions++; revisions > m.batchSize {
				return events, record.claimed
			}
		}
		events = append(events, &clientv3.Event{Kv: &mvccpb.KeyValue{Key: []byte("k"), ModRevision: record.claimed, Version: record.position}})
	}
	return append(events, &clientv3.Event{Kv: &mvccpb.KeyValue{Key: []byte("marker"), ModRevision: m.revision() + 1}}), 0
}

// Watch implements clientv3.Watcher.
func (m *batchingMember) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	m.watches.Add(1)
	responses := make(chan clientv3.WatchResponse)
	go func() {
		defer close(responses)
		for from := clientv3.OpGet(key, opts...).Rev(); from != 0 && from != m.failsFrom; {
			resp := clientv3.WatchResponse{Header: &pb.ResponseHeader{}}
			resp.Events, from = m.batch(from)
			select {
			case responses <- resp:
			case <-ctx.Done():
				return
			}
		}
	}()
	return responses
}

// read returns the records in the order in which readHistory stores them.
func (m *batchingMember) read(ctx context.Context) (got []storedRecord, _ Readback, _ error) {
	r := memberReader{client: &clientv3.Client{Watcher: m}, spec: ReadSpec{Revision: m.revision(), MarkerKey: "marker"}}
	r.spec.History = func(record ledger.Record) error {
		got = append(got, storedRecord{position: record.Version, claimed: record.Rev})
		return nil
	}
	err := r.readHistory(ctx)
	return got, r.result, err
}

// intactRecords returns the records of the revisions from first to last. Every seventh revision has two.
func intactRecords(first, last int64) (records []storedRecord) {
	for rev := first; rev <= last; rev++ {
		records = append(records, storedRecord{rev, rev})
		if rev%7 == 0 {
			records = append(records, storedRecord{rev, rev})
		}
	}
	return records
}

func TestHistoryHasEveryRecordOnce(t *testing.T) {
	corrupt := func(position, claimed int64) []storedRecord {
		return slices.Concat(intactRecords(2, position-1), []storedRecord{{position, claimed}}, intactRecords(position+1, 5000))
	}
	for name, c := range map[string]struct {
		records    []storedRecord
		batchSize  int
		outOfOrder bool
	}{
		"one record":                  {records: intactRecords(2, 2)},
		"the marker starts a batch":   {records: intactRecords(1, 2000)},
		"more batches than watches":   {records: intactRecords(2, maxHistoryWatches*batchRevisions+1500)},
		"smaller batches":             {records: intactRecords(2, 3000), batchSize: 300},
		"larger batches":              {records: intactRecords(2, 9000), batchSize: 2500},
		"a bump without a compaction": {records: slices.Concat(intactRecords(2, 1500), intactRecords(1e9, 1e9+2500))},
		"a revision of a later batch": {records: corrupt(1500, 4200), outOfOrder: true},
		"the last revision":           {records: corrupt(1500, 5000), outOfOrder: true},
		"an earlier revision":         {records: corrupt(1500, 1200), outOfOrder: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := &batchingMember{records: c.records, batchSize: cmp.Or(c.batchSize, batchRevisions)}
			got, result, err := m.read(t.Context())
			check(t, err)
			if !slices.Equal(got, c.records) || result.OutOfOrder != c.outOfOrder {
				t.Errorf("got %d records with OutOfOrder %t, want all %d with %t", len(got), result.OutOfOrder, len(c.records), c.outOfOrder)
			}
			if n := m.watches.Load(); n > 2*maxHistoryWatches {
				t.Errorf("got %d watches, want none for revisions that do not exist", n)
			}
		})
	}
}

func TestHistoryFailsWithAnyOfItsWatches(t *testing.T) {
	m := &batchingMember{records: intactRecords(1, 5000), batchSize: batchRevisions, failsFrom: 2001}
	got, _, err := m.read(t.Context())
	if want := intactRecords(1, 2000); !errors.Is(err, errWatchClosed) || !slices.Equal(got, want) {
		t.Errorf("got %d records and error %v, want the %d before the failed watch and errWatchClosed", len(got), err, len(want))
	}
}
