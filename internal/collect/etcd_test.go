package collect

import (
	"context"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestMain(m *testing.M) { loadtest.Main(m) }

// view is what ReadBack shows.
type view struct {
	Readback
	records []ledger.Record
	pairs   []ledger.KeyValue
}

// readBack makes the later write, too.
func readBack(ctx context.Context, client *clientv3.Client, revision, compacted int64) (view, error) {
	var v view
	if _, err := client.Put(ctx, "later", ""); err != nil {
		return v, err
	}
	var err error
	v.Readback, err = ReadBack(ctx, client, ReadSpec{
		Revision: revision, Compacted: compacted, DigestKey: digestKey(), Later: "later",
		History:  func(r ledger.Record) error { v.records = append(v.records, r); return nil },
		Keyspace: func(p ledger.KeyValue) error { v.pairs = append(v.pairs, p); return nil },
	})
	return v, err
}

func digestKey() []byte { return []byte("a test's key") }

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
