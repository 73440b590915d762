package apiserver

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// keysPerRead is the maximum number of keys per range request. A Kubernetes object can be up to 1.5 MiB, but most are a few KiB.
const keysPerRead = 500

// ReadKeys reads all keys under prefix at a single revision. It keeps each object's metadata and discards the rest of the value.
func ReadKeys(ctx context.Context, client clientv3.KV, prefix string) (kubediff.Keyspace, error) {
	var keyspace kubediff.Keyspace
	root := prefix + "/"
	end := clientv3.GetPrefixRangeEnd(root)
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(keysPerRead), clientv3.WithRev(keyspace.Revision))
	}
	for page, err := range keypage.Pages(root, getPage) {
		if err != nil {
			return keyspace, fmt.Errorf("read keys under %s: %w", prefix, err)
		}
		if keyspace.Revision == 0 {
			keyspace.Revision = page.Header.Revision // pins the remaining pages to the revision of the first
		}
		for _, kv := range page.Kvs {
			meta, err := kubediff.ReadMeta(kv.Value)
			key := kubediff.Key{
				Path:            strings.TrimPrefix(string(kv.Key), root),
				Revision:        kv.ModRevision,
				Meta:            meta,
				UnknownEncoding: err != nil,
			}
			keyspace.Keys = append(keyspace.Keys, key)
		}
	}
	return keyspace, nil
}
