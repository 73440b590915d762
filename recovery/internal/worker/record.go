package worker

import (
	"fmt"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// rawRecord is one record of the "key" bucket. What it points to is valid during the visit only.
type rawRecord struct {
	rev       mvcc.Revision
	tombstone bool
	kv        rawKV
	at, bytes []byte // the key and the value of the bucket, as they are stored
}

// rawKV are the fields of an mvccpb.KeyValue, without a copy of the value, which can be a megabyte.
type rawKV struct {
	Key, Value                  []byte
	CreateRevision, ModRevision int64
	Version, Lease              int64
}

// forEachRecord visits every record of the "key" bucket in the order of revisions, which is the order of its keys.
func forEachRecord(tx *bolt.Tx, visit func(rawRecord) error) error {
	bucket := tx.Bucket(schema.Key.Name())
	if bucket == nil {
		return fmt.Errorf("%w: no bucket %q, so this is no backend of etcd", recovery.ErrBadStructure, schema.Key.Name())
	}
	return bucket.ForEach(func(key, value []byte) error {
		record, err := decodeRecord(key, value)
		if err != nil {
			return err
		}
		return visit(record)
	})
}

// decodeRecord reads a record, whose revision stands in its key and, of a put, in its value once more (put in etcd's
// server/storage/mvcc/kvstore_txn.go).
func decodeRecord(key, value []byte) (rawRecord, error) {
	record := rawRecord{rev: mvcc.BytesToRev(key), tombstone: mvcc.IsTombstone(key), at: key, bytes: value} // panics on nonsense, see survive
	var err error
	if record.kv, err = decodeKV(value); err != nil {
		return rawRecord{}, fmt.Errorf("%w: record at revision %d/%d cannot be decoded: %w",
			recovery.ErrBadStructure, record.rev.Main, record.rev.Sub, err)
	}
	// A tombstone names a key alone, and the placeholder of a bumped revision is empty (unsafeBumpBucketsRevision in etcdutl).
	if !record.tombstone && len(value) > 0 && record.kv.ModRevision != record.rev.Main {
		return rawRecord{}, fmt.Errorf("%w: record at revision %d/%d says that it is of revision %d",
			recovery.ErrBadStructure, record.rev.Main, record.rev.Sub, record.kv.ModRevision)
	}
	return record, nil
}

// decodeKV reads a mvccpb.KeyValue (api/mvccpb/kv.proto).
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
