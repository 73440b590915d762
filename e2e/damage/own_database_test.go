//go:build e2e

package damage_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"google.golang.org/protobuf/proto"
)

// The buckets of etcd's database (server/storage/schema/bucket.go).
const (
	keyBucket   = "key"
	leaseBucket = "lease"
	userBucket  = "authUsers"
	roleBucket  = "authRoles"
)

// revisionBytes is the length of a put's key in keyBucket. A tombstone has one more byte (server/storage/mvcc/revision.go).
const revisionBytes = 17

// longTTL is the TTL in seconds of a lease that cannot expire during a test.
const longTTL = 3600

// database reads and edits etcd's database without any of etcd-drill's code.
type database struct{ tx *bbolt.Tx }

func editDatabase(path string, edit func(database)) {
	db := value(bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true}))
	must(db.Update(func(tx *bbolt.Tx) error {
		edit(database{tx})
		return nil
	}))
	must(db.Close())
}

// message is a pointer to the protobuf message T.
type message[T any] interface {
	*T
	proto.Message
}

func load[T any, M message[T]](db database, bucket string, key []byte) M {
	m := M(new(T))
	must(proto.Unmarshal(db.tx.Bucket([]byte(bucket)).Get(key), m))
	return m
}

// each visits the entries of a bucket in order.
func each[T any, M message[T]](db database, bucket string, visit func(key []byte, m M)) {
	must(db.tx.Bucket([]byte(bucket)).ForEach(func(key, _ []byte) error {
		visit(bytes.Clone(key), load[T, M](db, bucket, key))
		return nil
	}))
}

func (db database) put(bucket string, key []byte, m proto.Message) {
	must(db.tx.Bucket([]byte(bucket)).Put(key, value(proto.Marshal(m))))
}

func (db database) delete(bucket string, key []byte) { must(db.tx.Bucket([]byte(bucket)).Delete(key)) }

// record returns a key's last record, and its key in keyBucket.
func (db database) record(key string) (revision []byte, last *mvccpb.KeyValue) {
	each(db, keyBucket, func(at []byte, kv *mvccpb.KeyValue) {
		if string(kv.Key) == key {
			revision, last = at, kv
		}
	})
	if last == nil {
		panic("the backup lacks " + key)
	}
	return revision, last
}

func leaseKey(id int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(id)) }

// contents is the data in a database.
type contents struct {
	// items has the state of each "key NAME", "lease ID", "user NAME" and "role NAME". It omits short leases and their keys, because they
	// can expire in any temporary member.
	items        map[string]string
	revision     int64 // without a bump
	subjectLease int64
}

func readContents(path string) contents {
	file := value(bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true}))
	defer file.Close() //nolint:errcheck // it only reads
	db := database{value(file.Begin(false))}
	defer db.tx.Rollback() //nolint:errcheck // it only reads

	c := contents{items: map[string]string{}}
	isShort := map[int64]bool{}
	each(db, leaseBucket, func(_ []byte, lease *leasepb.Lease) {
		if isShort[lease.ID] = lease.TTL < longTTL; !isShort[lease.ID] {
			c.items[fmt.Sprintf("lease %x", lease.ID)] = fmt.Sprint(lease.TTL)
		}
	})
	each(db, keyBucket, func(revision []byte, kv *mvccpb.KeyValue) {
		if len(kv.Key) == 0 { // the record of a bump
			return
		}
		c.revision = int64(binary.BigEndian.Uint64(revision))
		item := "key " + string(kv.Key)
		c.items[item] = fmt.Sprintf("%q with lease %x", kv.Value, kv.Lease)
		if len(revision) > revisionBytes || isShort[kv.Lease] {
			delete(c.items, item)
		}
		if string(kv.Key) == leasedKey {
			c.subjectLease = kv.Lease
		}
	})
	each(db, userBucket, func(name []byte, user *authpb.User) {
		c.items["user "+string(name)] = fmt.Sprintf("%s %q", user.Password, user.Roles)
	})
	each(db, roleBucket, func(name []byte, role *authpb.Role) { c.items["role "+string(name)] = role.String() })
	return c
}

// differences returns the items that are different or missing on either side.
func (c contents) differences(other contents) []string {
	all := maps.Clone(c.items)
	maps.Copy(all, other.items)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(item string) bool { return c.items[item] == other.items[item] })
}
