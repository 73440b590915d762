//go:build integration

package collect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.uber.org/goleak"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// refusesHash imitates an etcd version that refuses to hash the revision to which it was bumped.
type refusesHash struct {
	clientv3.Maintenance
	version string
}

func (refusesHash) HashKV(context.Context, string, int64) (*clientv3.HashKVResponse, error) {
	return nil, rpctypes.ErrCompacted
}

func (r refusesHash) Status(context.Context, string) (*clientv3.StatusResponse, error) {
	return &clientv3.StatusResponse{Version: r.version}, nil
}

func TestReadBackAcceptsARefusedHashOnlyFromOldReleasesAndIfAskedTo(t *testing.T) {
	client := loadtest.StartMember(t).Dial(t)
	maintenance := client.Maintenance
	for version, isOld := range map[string]bool{
		"3.4.23": true, "3.5.9": true, "3.4.27": false, "3.5.10": false, "3.6.0": false, "3.7.5": false, "": false,
	} {
		client.Maintenance = refusesHash{Maintenance: maintenance, version: version}
		for _, optional := range []bool{false, true} {
			result, err := ReadBack(t.Context(), client, ReadSpec{Revision: 1, DigestKey: digestKey(), HashOptional: optional})
			if want := optional && isOld; result.NoHash != want || errors.Is(err, rpctypes.ErrCompacted) == want {
				t.Errorf("etcd %q, optional %t: got %+v and error %v", version, optional, result, err)
			}
		}
	}
}

func TestReadBackSkipsPartsWithoutCallback(t *testing.T) {
	ctx := t.Context()
	client := loadtest.StartMember(t).Dial(t)
	for i := range 50 {
		_, err := client.Put(ctx, fmt.Sprintf("k%02d", i), "v")
		check(t, err)
	}
	full, err := readBack(ctx, client, 51, 0)
	check(t, err)
	result, err := ReadBack(ctx, client, ReadSpec{Revision: 51, DigestKey: digestKey()})
	check(t, err)
	if result.Records+result.Keys != 0 || result.HashKV != full.HashKV || result.Revision != 52 {
		t.Errorf("got %+v, want no records or keys, hash %d and revision 52", result, full.HashKV)
	}
	var keys []ledger.KeyValue
	_, err = ReadBack(ctx, client, ReadSpec{Revision: 51, DigestKey: digestKey(), Keyspace: func(p ledger.KeyValue) error {
		keys = append(keys, p)
		return nil
	}})
	if err != nil || !reflect.DeepEqual(keys, full.keys) {
		t.Errorf("got %d keys and error %v, want the %d keys of a full read", len(keys), err, len(full.keys))
	}
}

func TestReadBackReturnsRecordsKeysAndHash(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	must := func(_ any, err error) {
		t.Helper()
		check(t, err)
	}
	must(client.Grant(ctx, 3600))
	must(pb.NewLeaseClient(client.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: 77, TTL: 3600}))
	must(client.Put(ctx, "b", "1"))                                                                                 // 2
	must(client.Put(ctx, "a", "2", clientv3.WithLease(77)))                                                         // 3
	must(client.Txn(ctx).Then(clientv3.OpPut("b", "3"), clientv3.OpDelete("a"), clientv3.OpPut("c", "4")).Commit()) // 4
	must(client.Put(ctx, "b", "5"))                                                                                 // 5
	must(client.Delete(ctx, "c"))                                                                                   // 6

	d := func(value string) string { return ledger.Digest(digestKey(), []byte(value)) }
	records := []ledger.Record{
		{Rev: 2, Key: "b", Digest: d("1"), Create: 2, Mod: 2, Version: 1},
		{Rev: 3, Key: "a", Digest: d("2"), Create: 3, Mod: 3, Version: 1, Lease: 77},
		{Rev: 4, Sub: 0, Key: "b", Digest: d("3"), Create: 2, Mod: 4, Version: 2},
		{Rev: 4, Sub: 1, Key: "a", Delete: true},
		{Rev: 4, Sub: 2, Key: "c", Digest: d("4"), Create: 4, Mod: 4, Version: 1},
		{Rev: 5, Key: "b", Digest: d("5"), Create: 2, Mod: 5, Version: 3},
		{Rev: 6, Key: "c", Delete: true},
	}
	for _, row := range []struct {
		revision, compacted int64
		records             []ledger.Record
		keys                []ledger.KeyValue
	}{
		{1, 0, nil, nil},
		{4, -1, records[:5], []ledger.KeyValue{
			{Key: "b", Digest: d("3"), Create: 2, Mod: 4, Version: 2}, {Key: "c", Digest: d("4"), Create: 4, Mod: 4, Version: 1},
		}},
		{6, 3, records[2:], []ledger.KeyValue{{Key: "b", Digest: d("5"), Create: 2, Mod: 5, Version: 3}}},
		{6, 6, nil, []ledger.KeyValue{{Key: "b", Digest: d("5"), Create: 2, Mod: 5, Version: 3}}},
	} {
		v, err := readBack(ctx, client, row.revision, row.compacted)
		check(t, err)
		if !reflect.DeepEqual(v.records, row.records) {
			t.Errorf("history up to revision %d: got %+v, want %+v", row.revision, v.records, row.records)
		}
		if !reflect.DeepEqual(v.keys, row.keys) {
			t.Errorf("keyspace at revision %d: got %+v, want %+v", row.revision, v.keys, row.keys)
		}
		want, err := client.HashKV(ctx, client.Endpoints()[0], row.revision)
		check(t, err)
		if v.HashKV != want.Hash || v.Revision <= 6 || uint64(v.MemberID) != want.Header.MemberId ||
			uint64(v.ClusterID) != want.Header.ClusterId || v.Records != int64(len(v.records)) || v.Keys != int64(len(v.keys)) {
			t.Errorf("revision %d: got %+v, want it to match HashKV response %+v", row.revision, v.Readback, want)
		}
	}
}

func TestReadBackDuringWrites(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	l, err := load.Start(ctx, load.Options{
		Targets:    []load.Target{m},
		Ledger:     ledger.NewWriter(io.Discard),
		Keys:       2500,
		ValueBytes: 4096,
		Workers:    16,
		DigestKey:  digestKey(),
	})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	const revision = 2400
	v, err := readBack(ctx, m.Dial(t), revision, 0)
	check(t, err)
	_, err = l.Stop(ctx)
	check(t, err)
	if last := v.records[len(v.records)-1].Rev; last != revision || v.Revision <= revision {
		t.Errorf("got last record %d and member revision %d, want %d and a later revision", last, v.Revision, revision)
	}
	later, err := readBack(ctx, m.Dial(t), revision, 0)
	check(t, err)
	if !reflect.DeepEqual(v.records, later.records) || !reflect.DeepEqual(v.keys, later.keys) || v.HashKV != later.HashKV {
		t.Error("two reads at the same revision differ")
	}
	replayed := replay(v.records)
	if len(replayed) != len(v.keys) {
		t.Fatalf("replaying the history gives %d keys, but the keyspace has %d", len(replayed), len(v.keys))
	}
	for _, p := range v.keys {
		if replayed[p.Key] != p {
			t.Errorf("%s is %+v in the history, but %+v in the keyspace", p.Key, replayed[p.Key], p)
		}
	}
}

// replay returns the keyspace that results from applying the records in order.
func replay(records []ledger.Record) map[ledger.Key]ledger.KeyValue {
	keys := make(map[ledger.Key]ledger.KeyValue)
	for _, r := range records {
		if r.Delete {
			delete(keys, r.Key)
			continue
		}
		keys[r.Key] = ledger.KeyValue{Key: r.Key, Digest: r.Digest, Create: r.Create, Mod: r.Mod, Version: r.Version, Lease: r.Lease}
	}
	return keys
}

func TestReadBackErrors(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	for range 5 {
		_, err := client.Put(ctx, "k", "v")
		check(t, err)
	}
	_, err := client.Compact(ctx, 4, clientv3.WithCompactPhysical())
	check(t, err)
	before := goleak.IgnoreCurrent()

	if _, err := readBack(ctx, client, 6, 2); !errors.Is(err, rpctypes.ErrCompacted) || !strings.Contains(err.Error(), "revision 4") {
		t.Errorf("history below the compaction revision: got %v, want ErrCompacted at revision 4", err)
	}
	if v, err := readBack(ctx, client, 6, 4); err != nil || v.Records != 2 {
		t.Errorf("history after the compaction revision: got %+v, %v, want 2 records", v, err)
	}
	for revision, later := range map[int64]string{99: "later", 8: "later", 6: "never written"} { // "later" was written at revision 8
		behind, err := ReadBack(ctx, client, ReadSpec{
			Revision:  revision,
			Compacted: 4,
			MarkerKey: later,
			History:   func(ledger.Record) error { return nil },
		})
		if !errors.Is(err, ErrBehind) || behind.Revision != 8 || behind.MemberID == 0 {
			t.Errorf("revision %d, marker %q: got %+v, %v, want ErrBehind at revision 8", revision, later, behind, err)
		}
	}
	stop := errors.New("disk full")
	_, err = ReadBack(ctx, client, ReadSpec{
		Revision:  6,
		Compacted: 4,
		MarkerKey: "later",
		History:   func(ledger.Record) error { return stop },
		Keyspace:  func(ledger.KeyValue) error { return nil },
	})
	if !errors.Is(err, stop) {
		t.Errorf("failing callback: got %v, want %v", err, stop)
	}
	if _, err := readBack(ctx, client, 0, 0); err == nil {
		t.Error("revision 0: got no error, want one")
	}

	m.Signal(t, syscall.SIGSTOP)
	short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	for err = nil; err == nil; { // the signal takes a moment to arrive
		_, err = ReadBack(short, client, ReadSpec{Revision: 6})
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("frozen member: got %v, want a timeout", err)
	}
	goleak.VerifyNone(t, before)
}

func TestReadBackRejectsDifferentMember(t *testing.T) {
	client := loadtest.StartMember(t).Dial(t)
	r := memberReader{client: client}
	check(t, r.checkCaughtUp(t.Context()))
	resp, err := client.Get(t.Context(), "x")
	check(t, err)
	check(t, r.checkIDs(resp.Header))
	resp.Header.MemberId++
	if err := r.checkIDs(resp.Header); err == nil {
		t.Error("response from a different member: got no error, want one")
	}
}
