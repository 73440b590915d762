package worker

import (
	"bytes"
	"slices"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
)

// isV2Backup reports whether a database is the placeholder in a v2 backup (saveDB in backup_command.go of etcdctl 3.4 and etcdutl 3.5). It
// has a Raft index, and at most a member list. etcd itself creates all of its buckets before it applies an entry.
func isV2Backup(tx *bolt.Tx) bool {
	meta := tx.Bucket(schema.Meta.Name())
	if meta == nil || decodeUint64(meta.Get(schema.MetaConsistentIndexKeyName)) == 0 {
		return false
	}
	written := []backend.Bucket{schema.Meta, schema.Members, schema.MembersRemoved, schema.Cluster}
	buckets := tx.Cursor()
	for name, _ := buckets.First(); name != nil; name, _ = buckets.Next() {
		if !slices.ContainsFunc(written, func(b backend.Bucket) bool { return bytes.Equal(b.Name(), name) }) {
			return false
		}
	}
	return true
}
