package worker

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestDecodeRecordVerifiesRevision(t *testing.T) {
	at := func(main int64) []byte { return mvcc.RevToBytes(mvcc.Revision{Main: main, Sub: 3}, mvcc.NewRevBytes()) }
	marshal := func(kv *mvccpb.KeyValue) []byte {
		value, err := proto.Marshal(kv)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
	put := marshal(&mvccpb.KeyValue{Key: []byte("k"), CreateRevision: 2, ModRevision: 7, Version: 3})
	for name, c := range map[string]struct {
		key   []byte
		value []byte
		want  error
	}{
		"matching revision":         {at(7), put, nil},
		"different revision":        {at(7 | 1<<39), put, recovery.ErrBadStructure},
		"a tombstone":               {append(at(7), 't'), marshal(&mvccpb.KeyValue{Key: []byte("k")}), nil},
		"a placeholder":             {at(1000), nil, nil},
		"no key and no placeholder": {at(1000), marshal(&mvccpb.KeyValue{Version: 1}), recovery.ErrBadStructure},
	} {
		if _, err := decodeRecord(c.key, c.value); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestFailedSystemCallIsNotCorruption(t *testing.T) {
	if err := viewDatabase(t.TempDir()+"/missing", nil); err == nil || errors.Is(err, recovery.ErrBadStructure) {
		t.Errorf("viewDatabase() = %v, want an error other than %v", err, recovery.ErrBadStructure)
	}
}
