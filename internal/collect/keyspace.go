package collect

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The number of keys in a page is chosen so that it has about pageBytes, because client and server hold it in memory. Small pages are slow,
// because etcd counts all remaining keys for each page (server/storage/mvcc/index.go, Revisions).
const (
	pageBytes     = 4 << 20
	firstPageKeys = 64
	maxPageKeys   = 40_000
)

// keyspace reads all keys page by page, all at one revision.
func (r *reading) keyspace(ctx context.Context) error {
	if r.spec.Keyspace == nil {
		return nil
	}
	for from, limit := "\x00", firstPageKeys; ; {
		resp, err := r.client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(r.spec.Revision),
			clientv3.WithLimit(int64(limit)))
		if err != nil {
			return fmt.Errorf("range after %d keys: %w", r.result.Keys, err) // a key may be a secret
		}
		if err := r.sameMember(resp.Header); err != nil {
			return err
		}
		for _, kv := range resp.Kvs {
			if err := r.spec.Keyspace(ledger.KeyValueOf(kv, r.digest(kv.Value))); err != nil {
				return fmt.Errorf("keep key number %d: %w", r.result.Keys+1, err)
			}
			r.result.Keys++
		}
		if !resp.More {
			return nil
		}
		got := len(resp.Kvs)
		if got == 0 {
			return errors.New("the member announces more keys and sends none")
		}
		from = string(resp.Kvs[got-1].Key) + "\x00"
		limit = min(max(pageBytes*got/proto.Size((*pb.RangeResponse)(resp)), 1), maxPageKeys)
	}
}
