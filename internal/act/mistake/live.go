package mistake

import (
	"bytes"
	"encoding/binary"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// Data describes the keys that a backup must hold.
type Data struct {
	// record is a key's current record as etcd stores it, and changed is the same with a different value. Both are nil if there is no key.
	record, changed []byte
	valueBytes      int64 // of all current values
}

// ReadData reads a verified snapshot that was saved after the backup. The backup started at the given revision.
func ReadData(snapshot string, from int64) (data Data, _ error) {
	db, err := bolt.Open(snapshot, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		return data, err
	}
	defer db.Close() //nolint:errcheck // read-only
	err = db.View(func(tx *bolt.Tx) error {
		const keyField, valueField = 1, 5 // of mvccpb.KeyValue; a tombstone has no value
		seen := map[string]bool{}
		cursor := tx.Bucket([]byte("key")).Cursor()
		for revision, record := cursor.Last(); revision != nil; revision, record = cursor.Prev() {
			key, value := string(protofield.First(record, keyField).Bytes), protofield.First(record, valueField).Bytes
			if isCurrent := !seen[key]; isCurrent && len(value) > 0 {
				data.valueBytes += int64(len(value))
				if data.record == nil && int64(binary.BigEndian.Uint64(revision)) <= from {
					data.record, data.changed = bytes.Clone(record), bytes.Clone(record)
					data.changed[bytes.LastIndex(record, value)+len(value)-1] ^= 1
				}
			}
			seen[key] = true
		}
		return nil
	})
	return data, err
}
