package fetch

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// pageKeys is how many keys a member is asked for at once: as many as an API server of Kubernetes takes at most. The member holds their
// values in memory meanwhile, and for every page it counts all keys that are left (server/storage/mvcc/index.go, Revisions).
const pageKeys = 10_000

// Keys reads the keys of this member, in their order and without their values. No other member is asked. Keys that change meanwhile are
// read as they were before or after the change.
func (l Living) Keys(ctx context.Context, of MemberStatus) ledger.Stream[ledger.KeyValue] {
	return func(yield func(ledger.KeyValue, error) bool) {
		fail := func(err error) {
			yield(ledger.KeyValue{}, fmt.Errorf("read keys of %s: %w", of.Endpoint, l.explain(ctx, of.Endpoint, err)))
		}
		client, err := l.dial(ctx, of)
		if err != nil {
			fail(err)
			return
		}
		defer client.Close() //nolint:errcheck // nothing is lost by closing
		for from, more := "\x00", true; more; {
			page, err := nextPage(ctx, client, from)
			if err != nil {
				fail(err)
				return
			}
			for _, kv := range page.Kvs {
				from = string(kv.Key) + "\x00"
				if !yield(ledger.KeyValue{Key: ledger.Key(kv.Key), Create: kv.CreateRevision, Mod: kv.ModRevision, Version: kv.Version}, nil) {
					return
				}
			}
			more = page.More && len(page.Kvs) > 0
		}
	}
}

// pageWithin bounds the reading of one page.
const pageWithin = time.Minute

func nextPage(ctx context.Context, client *clientv3.Client, from string) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, pageWithin, fmt.Errorf("%w within %s", ErrUnreachable, pageWithin))
	defer cancel()
	return client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithKeysOnly(), clientv3.WithSerializable(), clientv3.WithLimit(pageKeys))
}

// Values reads these keys one by one from this member, which may be a learner, with the digests of their values.
func (l Living) Values(ctx context.Context, of MemberStatus, keys []ledger.KeyValue, digestKey []byte) (map[ledger.Key]ledger.KeyValue, error) {
	found, digest := map[ledger.Key]ledger.KeyValue{}, ledger.Digester(digestKey)
	if len(keys) == 0 {
		return found, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, pageWithin, fmt.Errorf("%w within %s", ErrUnreachable, pageWithin))
	defer cancel()
	fail := func(err error) error {
		return fmt.Errorf("read values of %s: %w", of.Endpoint, l.explain(ctx, of.Endpoint, err))
	}
	client, err := l.dial(ctx, of)
	if err != nil {
		return nil, fail(err)
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	for _, key := range keys {
		answer, err := client.Get(ctx, string(key.Key), clientv3.WithSerializable())
		if err != nil {
			return nil, fail(err)
		}
		for _, kv := range answer.Kvs {
			found[key.Key] = ledger.KeyValue{Key: key.Key, Digest: digest(kv.Value), Mod: kv.ModRevision}
		}
	}
	return found, nil
}
