//go:build integration

package readiness

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
)

// lostResponseKV applies the first put, but reports a timeout.
type lostResponseKV struct {
	clientv3.KV
	lost bool
}

func (kv *lostResponseKV) Put(ctx context.Context, key, value string, opts ...clientv3.OpOption) (*clientv3.PutResponse, error) {
	response, err := kv.KV.Put(ctx, key, value, opts...)
	if err == nil && !kv.lost {
		kv.lost = true
		return nil, context.DeadlineExceeded
	}
	return response, err
}

func TestCanaryIsWrittenOnceIfItsResponseIsLost(t *testing.T) {
	_, member := startSingleMember(t, "m1")
	probe, err := harness.Attach(harness.AnyCluster, []harness.Started{member}, harness.Access{}).Members()[0].Probe(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer probe.Close()
	probe.Client().KV = &lostResponseKV{KV: probe.Client().KV}
	if canary, err := NewCanaryWriter(probe, "run").Write(t.Context()); err != nil || canary.Revision != 2 {
		t.Errorf("Write() = %+v, %v, want revision 2", canary, err)
	}
}
