package worker

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestParseCanaryTime(t *testing.T) {
	want := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for value, ok := range map[string]bool{
		"2026-03-01T12:00:00Z": true, "2026-03-01T13:00:00+01:00\n": true, "1772366400": true,
		"2026-03-01 12:00:00+00:00": true, "2026-03-01T12:00:00+0000": true, "2026-03-01T12:00+00:00": true, "2026-03-01 13:00:00 +0100": true,
		"2026-03-01T12:00:00,000000000+00:00": true, "2026-03-01 12:00:00.000000000+00:00": true, "2026-03-01 12:00:00 UTC": true,
		"Sun Mar  1 12:00:00 UTC 2026": true, "Sun Mar  1 12:00:00 PM UTC 2026": true, "Sun  1 Mar 12:00:00 GMT 2026": true,
		"Sun 01 Mar 2026 12:00:00 PM UTC": true, "Sun, 01 Mar 2026 13:00:00 +0100": true,
		"1772366400000": true, "1772366400000000000": true, "1772366400.000000000": true,
		"": false, "yesterday": false, "12": false, "20260301120000": false, "2026-03-01": false, "2026-03-01T12:00:00": false,
		"Sun Mar  1 12:00:00 CET 2026": false, "Sun Mar  1 12:00:00 2026": false, "Sun Mar  1 12:00:00 AM CST 2026": false,
	} {
		if got := parseCanaryTime([]byte(value)); got.Equal(want) != ok || !ok && !got.IsZero() {
			t.Errorf("%q: got %s, want valid = %t", value, got, ok)
		}
	}
}

func TestReadCanaryUsesLastWrite(t *testing.T) {
	const old, last, deleted = "2026-03-01T12:00:00Z", "2026-03-02T12:00:00Z", ""
	for name, c := range map[string]struct {
		values []string
		known  bool
	}{
		"written twice": {[]string{old, last}, true},
		"never written": {nil, false},
		"deleted":       {[]string{last, deleted}, false},
		"written again": {[]string{old, deleted, last}, true},
		"not a time":    {[]string{last, "yes"}, false},
		"in the future": {[]string{old, time.Now().Add(24 * time.Hour).Format(time.RFC3339)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer db.Close() //nolint:errcheck // the database is not read again
			err = db.Update(func(tx *bolt.Tx) error {
				bucket, err := tx.CreateBucket(schema.Key.Name())
				for i, value := range c.values {
					revision := int64(i + 2) // etcd's first write has revision 2
					at := mvcc.RevToBytes(mvcc.Revision{Main: revision}, mvcc.NewRevBytes())
					kv := &mvccpb.KeyValue{Key: []byte("canary"), Value: []byte(value), ModRevision: revision}
					if value == deleted {
						at = append(at, 't') // etcd's tombstone marker
						kv = &mvccpb.KeyValue{Key: kv.Key}
					}
					record, marshalErr := proto.Marshal(kv)
					err = errors.Join(err, marshalErr, bucket.Put(at, record))
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			err = db.View(func(tx *bolt.Tx) error {
				var source recovery.Source
				err := readCanary(tx, "canary", &source)
				known := source.Heartbeat.Equal(time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC))
				hasHeartbeat := !source.Heartbeat.IsZero()
				hasWarning := len(source.Warnings) > 0
				if known != c.known || hasHeartbeat != known || hasWarning == known {
					t.Errorf("got %s with warnings %q, want known = %t", source.Heartbeat, source.Warnings, c.known)
				}
				return err
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
}
