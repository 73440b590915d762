package apiserver

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// keysPerRead is the number of keys in an answer. Kubernetes limits an object to 1.5 MiB, and most have a few KiB.
const keysPerRead = 500

// ReadKeys reads all keys below the prefix at one revision. Values are not kept.
func ReadKeys(ctx context.Context, client clientv3.KV, prefix string) (kubediff.Reading, error) {
	var reading kubediff.Reading
	from, end := prefix+"/", clientv3.GetPrefixRangeEnd(prefix+"/")
	for {
		answer, err := client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(keysPerRead), clientv3.WithRev(reading.Revision))
		if err != nil {
			return reading, fmt.Errorf("read keys below %s: %w", prefix, err)
		}
		if reading.Revision == 0 {
			reading.Revision = answer.Header.Revision
		}
		for _, kv := range answer.Kvs {
			key := kubediff.Key{Path: strings.TrimPrefix(string(kv.Key), prefix+"/"), Revision: kv.ModRevision}
			key.Meta, err = kubediff.ReadMeta(kv.Value)
			key.Foreign = err != nil
			reading.Keys = append(reading.Keys, key)
		}
		if !answer.More {
			return reading, nil
		}
		from = string(answer.Kvs[len(answer.Kvs)-1].Key) + "\x00"
	}
}
