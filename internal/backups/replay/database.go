package replay

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// This file opens only databases that offline.Check has verified, or that the temporary member has written. The names of the buckets and
// keys are from etcd's server/storage/schema.

// useDatabase runs a transaction on a database.
func useDatabase(path string, writable bool, use func(*bolt.Tx) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("read database %s: %v", path, reason)
		}
	}()
	options := bolt.Options{ReadOnly: !writable, Timeout: time.Second, NoSync: true, NoFreelistSync: true, FreelistType: bolt.FreelistMapType}
	db, err := bolt.Open(path, 0o600, &options)
	if err != nil {
		return fmt.Errorf("open database %s: %w", path, err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if writable {
		return db.Update(use)
	}
	return db.View(use)
}

// createEmptyDatabase creates the database of a cluster that has applied no entry.
func createEmptyDatabase(path string) error {
	return useDatabase(path, true, func(tx *bolt.Tx) (err error) {
		for _, name := range []string{"key", "meta", "members", "members_removed", "cluster"} {
			_, createErr := tx.CreateBucket([]byte(name))
			err = errors.Join(err, createErr)
		}
		return err
	})
}

func get(tx *bolt.Tx, bucket, key string) []byte {
	if b := tx.Bucket([]byte(bucket)); b != nil {
		return b.Get([]byte(key))
	}
	return nil
}

func getNumber(tx *bolt.Tx, key string) uint64 {
	if value := get(tx, "meta", key); len(value) == 8 {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

// readBase fills in what the base's database says about its place in the log.
func readBase(tx *bolt.Tx, b *base) error {
	b.position = wal.Position{Index: getNumber(tx, "consistent_index"), Term: getNumber(tx, "term")}
	b.cluster.version = string(get(tx, "cluster", "clusterVersion"))
	b.cluster.downgrade = append([]byte(nil), get(tx, "cluster", "downgrade")...)
	for _, name := range []string{"members", "members_removed"} {
		bucket := tx.Bucket([]byte(name))
		if bucket == nil {
			continue
		}
		err := bucket.ForEach(func(key, value []byte) error {
			var id identity.MemberID
			var m member
			err := id.UnmarshalText(key)
			if name == "members_removed" {
				b.cluster.removed[id] = true
			} else if err = errors.Join(err, json.Unmarshal(value, &m)); err == nil {
				b.cluster.members[id] = m
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("read the bucket %s: %w", name, err)
		}
	}
	for _, m := range b.source.Members { // the manifest accounts for promotions that the bucket lacks
		if !m.Learner {
			b.cluster.promote(m.ID)
		}
	}
	if etcdversion.LacksRaftState(b.cluster.version) {
		b.position.Term = 0
	}
	records := tx.Bucket([]byte("key")).Cursor()
	for key, value := records.Last(); key != nil && len(value) > 0; key, value = records.Prev() { // an empty record marks a bump
		if r, err := decodeRecord(key, value); err != nil || !r.isDeletion {
			b.newestPut = r // proto.Unmarshal has copied the bytes
			return err
		}
	}
	return nil
}

// revisionBytes is the length of a key in the bucket "key". The key of a deletion has one more byte.
const revisionBytes = 8 + 1 + 8

func revisionOf(key []byte) int64 { return int64(binary.BigEndian.Uint64(key)) }

// record is one change of one key.
type record struct {
	revision   int64
	key, value []byte
	isCreation bool
	isDeletion bool
}

func decodeRecord(key, value []byte) (record, error) {
	var kv mvccpb.KeyValue
	if err := proto.Unmarshal(value, &kv); err != nil || len(key) < revisionBytes {
		return record{}, errors.Join(errors.New("invalid record"), err)
	}
	return record{
		revision:   revisionOf(key),
		key:        kv.Key,
		value:      kv.Value,
		isCreation: kv.Version == 1,
		isDeletion: len(key) > revisionBytes,
	}, nil
}

// eachRecord calls visit for every record after a revision, in order.
func eachRecord(tx *bolt.Tx, after int64, visit func(record) error) error {
	records := tx.Bucket([]byte("key")).Cursor()
	for key, value := records.Seek(binary.BigEndian.AppendUint64(nil, uint64(after+1))); key != nil; key, value = records.Next() {
		r, err := decodeRecord(key, value)
		if err == nil {
			err = visit(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreIdentity replaces the temporary cluster's members and Raft position with the real cluster's.
func restoreIdentity(tx *bolt.Tx, c *cluster, at wal.Position, storageVersion string) (err error) {
	put := func(bucket, key string, value []byte) {
		b, createErr := tx.CreateBucketIfNotExists([]byte(bucket))
		switch {
		case createErr != nil:
			err = errors.Join(err, createErr)
		case len(value) == 0:
			err = errors.Join(err, b.Delete([]byte(key)))
		default:
			err = errors.Join(err, b.Put([]byte(key), value))
		}
	}
	putJSON := func(bucket, key string, value any) {
		text, marshalErr := json.Marshal(value)
		err = errors.Join(err, marshalErr)
		put(bucket, key, text)
	}
	err = tx.DeleteBucket([]byte("members"))
	state := struct {
		Voters   []uint64 `json:"voters,omitempty"`
		Learners []uint64 `json:"learners,omitempty"`
	}{}
	for _, id := range append(c.ids(false), c.ids(true)...) {
		putJSON("members", id.String(), c.members[id])
		if c.members[id].IsLearner {
			state.Learners = append(state.Learners, uint64(id))
		} else {
			state.Voters = append(state.Voters, uint64(id))
		}
	}
	for id := range c.removed {
		put("members_removed", id.String(), []byte("removed"))
	}
	putJSON("meta", "confState", state)
	put("meta", "consistent_index", binary.BigEndian.AppendUint64(nil, at.Index))
	put("meta", "term", binary.BigEndian.AppendUint64(nil, at.Term))
	if etcdversion.LacksRaftState(c.version) {
		put("meta", "confState", nil)
		put("meta", "term", nil)
	}
	put("meta", "storageVersion", []byte(storageVersion))
	put("cluster", "clusterVersion", []byte(c.version))
	put("cluster", "downgrade", c.downgrade)
	return err
}

// storageVersionOf returns the storage version that etcd sets for a cluster version. Releases before 3.6 have none.
func storageVersionOf(clusterVersion string) string {
	if !etcdversion.HasStorageVersion(clusterVersion) {
		return ""
	}
	return clusterVersion
}

// writeSnapshot writes the database to a new file as etcd's Snapshot call does, with its checksum, and syncs the file.
func writeSnapshot(tx *bolt.Tx, path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	hash := sha256.New()
	if _, err = tx.WriteTo(io.MultiWriter(file, hash)); err == nil {
		_, err = file.Write(hash.Sum(nil))
	}
	return errors.Join(err, file.Sync(), file.Close())
}
