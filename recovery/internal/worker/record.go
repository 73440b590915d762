package worker

import (
	"fmt"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// rawRecord is one record of the "key" bucket. Its byte slices are valid only during the visit.
type rawRecord struct {
	rev         mvcc.Revision
	tombstone   bool
	kv          rawKV
	bucketKey   []byte // as stored
	bucketValue []byte // as stored
}

// rawKV contains the fields of an mvccpb.KeyValue. It does not copy the value, which can be a megabyte in size.
type rawKV struct {
	Key            []byte
	Value          []byte
	CreateRevision int64
	ModRevision    int64
	Version        int64
	Lease          int64
}

// forEachRecord calls visit for every record of the "key" bucket, in revision order.
func forEachRecord(tx *bolt.Tx, visit func(rawRecord) error) error {
	bucket := tx.Bucket(schema.Key.Name())
	if bucket == nil {
		return corruptf("etcd's %q bucket is missing", schema.Key.Name())
	}
	return bucket.ForEach(func(key, value []byte) error {
		record, err := decodeRecord(key, value)
		if err != nil {
			return err
		}
		return visit(record)
	})
}

// decodeRecord decodes a record. For a put, it verifies that the revision in the key matches the one in the value (see put in etcd's
// server/storage/mvcc/kvstore_txn.go).
func decodeRecord(key, value []byte) (rawRecord, error) {
	record := rawRecord{
		rev:         mvcc.BytesToRev(key), // panics on invalid data; viewDatabase reports that as corruption
		tombstone:   mvcc.IsTombstone(key),
		bucketKey:   key,
		bucketValue: value,
	}
	var err error
	if record.kv, err = decodeKV(value); err != nil {
		return rawRecord{}, fmt.Errorf("%w: record at revision %d/%d cannot be decoded: %w",
			recovery.ErrBadStructure, record.rev.Main, record.rev.Sub, err)
	}
	// A tombstone contains only a key, and a bump's placeholder is empty (unsafeBumpBucketsRevision in etcdutl).
	if !record.tombstone && len(value) > 0 && record.kv.ModRevision != record.rev.Main {
		return rawRecord{}, fmt.Errorf("%w: record at revision %d/%d has a mismatched mod revision (%d)",
			recovery.ErrBadStructure, record.rev.Main, record.rev.Sub, record.kv.ModRevision)
	}
	return record, nil
}

// decodeKV decodes an mvccpb.KeyValue (api/mvccpb/kv.proto).
func decodeKV(message []byte) (kv rawKV, err error) {
	for f, err := range protofield.All(message) {
		if err != nil {
			return rawKV{}, err
		}
		switch f.Number {
		case 1:
			kv.Key = f.Bytes
		case 2:
			kv.CreateRevision = int64(f.Varint)
		case 3:
			kv.ModRevision = int64(f.Varint)
		case 4:
			kv.Version = int64(f.Varint)
		case 5:
			kv.Value = f.Bytes
		case 6:
			kv.Lease = int64(f.Varint)
		}
	}
	return kv, nil
}
