package collect

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/keypage"
)

// After the first page, the page size adapts so that a response is about pageBytes long, because both client and server hold it in memory.
// Small pages are slow, because etcd counts all remaining keys for each page (server/storage/mvcc/index.go, Revisions).
const (
	pageBytes     = 4 << 20
	firstPageKeys = 64
	maxPageKeys   = 40_000
)

// readKeyspace passes every key at ReadSpec.Revision to ReadSpec.Keyspace.
func (r *memberReader) readKeyspace(ctx context.Context) error {
	if r.spec.Keyspace == nil {
		return nil
	}
	limit := firstPageKeys
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return r.client.Get(ctx, from,
			clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(r.spec.Revision), clientv3.WithLimit(int64(limit)))
	}
	for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
		// Errors give a key's position rather than its name, which may be confidential.
		if err != nil {
			return fmt.Errorf("read page starting at key number %d: %w", r.result.Keys+1, err)
		}
		if err := r.recordOrCheckIDs(page.Header); err != nil {
			return err
		}
		for _, kv := range page.Kvs {
			if err := r.spec.Keyspace(ledger.KeyValueOf(kv, r.digest(kv.Value))); err != nil {
				return fmt.Errorf("store key number %d: %w", r.result.Keys+1, err)
			}
			r.result.Keys++
		}
		if page.More {
			limit = nextPageKeys(page)
		}
	}
	return nil
}

// nextPageKeys returns the number of keys that fit into pageBytes, estimated from a page that is not empty.
func nextPageKeys(page *clientv3.GetResponse) int {
	keys := pageBytes * len(page.Kvs) / proto.Size((*pb.RangeResponse)(page))
	return min(max(keys, 1), maxPageKeys)
}
