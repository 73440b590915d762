package worker

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// LookupTask requests the members' client URLs and searches for puts. The database is read in place.
type LookupTask struct {
	Path string
	Puts []Put
}

// Put has the fields of offline.Put.
type Put struct {
	Revision int64
	Key      []byte
	Digest   [sha256.Size]byte
}

// Found is the result of a LookupTask.
type Found struct {
	ClientURLs map[identity.MemberID][]string
	Puts       int // how many of the task's puts the database contains
}

// lookup implements offline.ClientURLs and offline.Contains in the worker process.
func lookup(task LookupTask) (Found, error) {
	found := Found{ClientURLs: map[identity.MemberID][]string{}}
	err := viewDatabase(task.Path, func(tx *bolt.Tx) error {
		for _, put := range task.Puts {
			if containsPut(tx, put) {
				found.Puts++
			}
		}
		return forEachIn(tx, schema.Members.Name(), func(key, value []byte) error {
			var stored struct { // Member in etcd's server/etcdserver/api/membership
				ClientURLs []string `json:"clientURLs"`
			}
			var id identity.MemberID
			err := errors.Join(json.Unmarshal(value, &stored), id.UnmarshalText(key))
			found.ClientURLs[id] = stored.ClientURLs
			return err
		})
	})
	if err != nil {
		return Found{}, asSourceError(task.Path, err)
	}
	return found, nil
}

// containsPut reports whether a record at the put's revision has the put's key and value.
func containsPut(tx *bolt.Tx, put Put) bool {
	records := tx.Bucket(schema.Key.Name()).Cursor()
	first := mvcc.RevToBytes(mvcc.Revision{Main: put.Revision}, mvcc.NewRevBytes())
	for key, value := records.Seek(first); key != nil; key, value = records.Next() {
		record, err := decodeRecord(key, value)
		if err != nil || record.rev.Main != put.Revision {
			return false
		}
		if !record.tombstone && bytes.Equal(record.kv.Key, put.Key) && sha256.Sum256(record.kv.Value) == put.Digest {
			return true
		}
	}
	return false
}
