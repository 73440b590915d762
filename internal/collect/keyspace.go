package collect

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// After the first page, the page size adapts so that a response is about pageBytes long, because both client and server hold it in memory.
// Small pages are slow, because etcd counts all remaining keys of the range for each page (server/storage/mvcc/index.go, Revisions).
const (
	pageBytes     = 4 << 20
	firstPageKeys = 64
	maxPageKeys   = 40_000
)

// rangesAhead is the number of ranges that are requested ahead of the one that is being stored, so that the member never waits for a
// request.
const rangesAhead = 6

// keyRange is the part [from, end) of the keyspace.
type keyRange struct {
	from string
	end  string // keypage.FirstKey for a range without an end
	// limit is the number of keys to request first.
	limit int
	pages chan keyPage // closed after the last page or an error
}

// keyPage is one response, with digests in place of the values, or an error.
type keyPage struct {
	header *pb.ResponseHeader
	keys   []ledger.KeyValue
	err    error
}

// readKeyspace passes every key at ReadSpec.Revision to ReadSpec.Keyspace. It fetches several ranges concurrently, each into its own
// channel, and drains those channels in order, so the keys stay sorted.
func (r *memberReader) readKeyspace(ctx context.Context) error {
	if r.spec.Keyspace == nil {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	ranges := make(chan keyRange, rangesAhead)
	group.Go(func() error {
		defer close(ranges)
		for part, err := range splitKeyspace(r.spec.PageStarts) {
			if err != nil {
				return err
			}
			part.pages = make(chan keyPage, 1)
			select {
			case ranges <- part:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			group.Go(func() error { return r.fetchRange(ctx, part) })
		}
		return nil
	})
	group.Go(func() error {
		for part := range ranges {
			for page := range part.pages {
				if err := r.storePage(page); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return group.Wait()
}

// splitKeyspace returns consecutive ranges that together contain every possible key, divided at the given keys.
func splitKeyspace(starts ledger.Stream[ledger.KeyValue]) ledger.Stream[keyRange] {
	return func(yield func(keyRange, error) bool) {
		if starts == nil {
			yield(keyRange{from: keypage.FirstKey, end: keypage.FirstKey, limit: firstPageKeys}, nil)
			return
		}
		from := keypage.FirstKey
		for start, err := range starts {
			if err != nil {
				yield(keyRange{}, err)
				return
			}
			end := string(start.Key)
			if end <= from { // such a range would make the next one overlap an earlier one
				continue
			}
			if !yield(keyRange{from: from, end: end, limit: maxPageKeys}, nil) {
				return
			}
			from = end
		}
		yield(keyRange{from: from, end: keypage.FirstKey, limit: maxPageKeys}, nil)
	}
}

// fetchRange sends the pages of a range to its channel. It returns an error only if ctx is done before it has sent them all.
func (r *memberReader) fetchRange(ctx context.Context, part keyRange) error {
	defer close(part.pages)
	digest := ledger.Digester(r.spec.DigestKey)
	kv := r.client.KV
	if r.spec.PageStarts != nil {
		kv = newDigestingKV(r.client, digest)
		digest = func(digested []byte) string { return string(digested) } // kv has already replaced each value with its digest
	}
	limit := part.limit
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return kv.Get(ctx, from,
			clientv3.WithRange(part.end), clientv3.WithSerializable(), clientv3.WithRev(r.spec.Revision), clientv3.WithLimit(int64(limit)))
	}
	for resp, err := range keypage.Pages(part.from, getPage) {
		page := keyPage{err: err}
		if err == nil {
			page.header = resp.Header
			page.keys = make([]ledger.KeyValue, len(resp.Kvs))
			for i, pair := range resp.Kvs {
				page.keys[i] = ledger.KeyValueOf(pair, digest(pair.Value))
			}
			if resp.More {
				limit = nextPageKeys(resp)
			}
		}
		select {
		case part.pages <- page:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// storePage passes the keys of a page to ReadSpec.Keyspace. Errors give a key's position rather than its name, which may be confidential.
func (r *memberReader) storePage(page keyPage) error {
	if page.err != nil {
		return fmt.Errorf("read next page after %d keys: %w", r.result.Keys, page.err)
	}
	if err := r.checkIDs(page.header); err != nil {
		return err
	}
	for _, kv := range page.keys {
		if err := r.spec.Keyspace(kv); err != nil {
			return fmt.Errorf("store key number %d: %w", r.result.Keys+1, err)
		}
		r.result.Keys++
	}
	return nil
}

// nextPageKeys returns the number of keys that fit into pageBytes, estimated from a page that is not empty.
func nextPageKeys(page *clientv3.GetResponse) int {
	keys := pageBytes * len(page.Kvs) / proto.Size((*pb.RangeResponse)(page))
	return min(max(keys, 1), maxPageKeys)
}
