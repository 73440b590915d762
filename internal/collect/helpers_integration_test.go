//go:build integration

package collect

import (
	"context"
	"log"
	"os"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// workerEnv is set when the test binary runs as an offline.Worker.
const workerEnv = "COLLECT_TEST_WORKER"

func TestMain(m *testing.M) {
	if os.Getenv(workerEnv) == "" {
		loadtest.Main(m)
	} else if err := offline.Serve(os.Stdin, os.Stdout, os.Stderr); err != nil {
		log.Fatal(err)
	}
}

// memberData is the result of ReadBack, together with the records and keys that it read.
type memberData struct {
	Readback
	records []ledger.Record
	keys    []ledger.KeyValue
}

// readBack writes a marker key and then reads the member's history and keyspace.
func readBack(ctx context.Context, client *clientv3.Client, revision, compacted int64) (memberData, error) {
	var v memberData
	if _, err := client.Put(ctx, "later", ""); err != nil {
		return v, err
	}
	var err error
	v.Readback, err = ReadBack(ctx, client, ReadSpec{
		Revision:  revision,
		Compacted: compacted,
		DigestKey: digestKey(),
		MarkerKey: "later",
		History: func(r ledger.Record) error {
			v.records = append(v.records, r)
			return nil
		},
		Keyspace: func(kv ledger.KeyValue) error {
			v.keys = append(v.keys, kv)
			return nil
		},
	})
	return v, err
}
