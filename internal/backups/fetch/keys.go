package fetch

import (
	"cmp"
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// pageKeys is the number of keys per range request, which matches the largest page that the Kubernetes API server requests. Larger pages
// cost memory, because the member loads the values of a page. Smaller pages cost time, because the member counts all remaining keys for
// each page (server/storage/mvcc/index.go, Revisions).
const pageKeys = 10_000

// keyReadTimeout is the timeout for one page of Keys, and for a whole call to Values.
const keyReadTimeout = time.Minute

// Keys returns the member's keys in ascending order, without their values. The reads are serializable, so no other member is involved. A
// key that changes during the iteration is returned in either its old or its new state.
func (l Living) Keys(ctx context.Context, member MemberStatus) ledger.Stream[ledger.KeyValue] {
	return func(yield func(ledger.KeyValue, error) bool) {
		fail := func(err error) {
			yield(ledger.KeyValue{}, fmt.Errorf("read keys of %s: %w", member.Endpoint, l.diagnose(ctx, member.Endpoint, err)))
		}
		client, err := l.dial(ctx, member)
		if err != nil {
			fail(err)
			return
		}
		defer client.Close() //nolint:errcheck // the client is only used for reads
		getPage := func(from string) (*clientv3.GetResponse, error) {
			ctx, cancel := withKeyReadTimeout(ctx)
			defer cancel()
			page, err := client.Get(ctx, from,
				clientv3.WithFromKey(), clientv3.WithKeysOnly(), clientv3.WithSerializable(), clientv3.WithLimit(pageKeys))
			if err != nil {
				return nil, cmp.Or(context.Cause(ctx), err)
			}
			return page, nil
		}
		for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
			if err != nil {
				fail(err)
				return
			}
			for _, kv := range page.Kvs {
				key := ledger.KeyValue{
					Key:     ledger.Key(kv.Key),
					Create:  kv.CreateRevision,
					Mod:     kv.ModRevision,
					Version: kv.Version,
				}
				if !yield(key, nil) {
					return
				}
			}
		}
	}
}

// Values reads the given keys one at a time and returns their value digests and modification revisions. Keys that do not exist are
// omitted. The member may be a learner.
func (l Living) Values(
	ctx context.Context, member MemberStatus, keys []ledger.KeyValue, digestKey []byte,
) (map[ledger.Key]ledger.KeyValue, error) {
	values := map[ledger.Key]ledger.KeyValue{}
	if len(keys) == 0 {
		return values, nil
	}
	ctx, cancel := withKeyReadTimeout(ctx)
	defer cancel()
	wrap := func(err error) error {
		return fmt.Errorf("read values of %s: %w", member.Endpoint, l.diagnose(ctx, member.Endpoint, err))
	}
	client, err := l.dial(ctx, member)
	if err != nil {
		return nil, wrap(err)
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	digest := ledger.Digester(digestKey)
	for _, key := range keys {
		resp, err := client.Get(ctx, string(key.Key), clientv3.WithSerializable())
		if err != nil {
			return nil, wrap(err)
		}
		for _, kv := range resp.Kvs {
			values[key.Key] = ledger.KeyValue{Key: key.Key, Digest: digest(kv.Value), Mod: kv.ModRevision}
		}
	}
	return values, nil
}

// withKeyReadTimeout returns a context that expires after keyReadTimeout, with a cause that wraps ErrUnreachable.
func withKeyReadTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, keyReadTimeout, fmt.Errorf("%w within %s", ErrUnreachable, keyReadTimeout))
}
