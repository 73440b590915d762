package diagnose

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// sampleSize keys are compared. They are chosen from at most maxCandidates keys or WAL entries.
	sampleSize    = 64
	maxCandidates = 10_000
	// parallelReads limits the requests that are in flight to one member.
	parallelReads = 16
)

// sample holds some of the keys that a member has at a revision. The revision is 0 if the keys come from its WAL, which has no revisions.
type sample struct {
	revision  int64
	keys      []record
	isCurrent bool // the member has quorum, so it has applied the cluster's log
}

// record is the state of a key. The zero value stands for a key that does not exist.
type record struct {
	key               string
	created, modified int64
	digest            [sha256.Size]byte // of the value
}

func recordOf(kv *mvccpb.KeyValue) record {
	return record{key: string(kv.Key), created: kv.CreateRevision, modified: kv.ModRevision, digest: sha256.Sum256(kv.Value)}
}

// spread returns at most sampleSize evenly spaced elements, including the first and the last.
func spread[T any](all []T) (chosen []T) {
	if len(all) <= sampleSize {
		return all
	}
	for i := range sampleSize {
		chosen = append(chosen, all[i*(len(all)-1)/(sampleSize-1)])
	}
	return chosen
}

// sampleFiles samples a stopped member's database or, if that has no readable write, its WAL.
func sampleFiles(files *memberfiles.Files) sample {
	if database := files.Database; database.IsIntact() && database.RestorePoint > 1 {
		if keys, err := sampleDatabase(database.Path); err == nil {
			return sample{revision: database.RestorePoint, keys: keys}
		}
	}
	if files.WAL == nil {
		return sample{}
	}
	return sample{keys: sampleWAL(files.WAL)}
}

// sampleDatabase returns keys of all ages from a database that has passed verification.
func sampleDatabase(path string) (keys []record, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil { // the file has changed since
			err = fmt.Errorf("read database %s: %v", path, reason)
		}
	}()
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: relockTime})
	if err != nil {
		return nil, err
	}
	defer db.Close() //nolint:errcheck // read-only
	err = db.View(func(tx *bolt.Tx) error {
		const revisionBytes = 17 // a tombstone has one more
		bucket := tx.Bucket([]byte("key"))
		latest := map[string][]byte{} // the revision of each candidate's last record
		cursor := bucket.Cursor()
		for revision, value := cursor.First(); revision != nil; revision, value = cursor.Next() {
			key := protofield.First(value, 1).Bytes // mvccpb.KeyValue.key; the record of a bump has none
			if len(revision) > revisionBytes {
				delete(latest, string(key))
			} else if len(key) > 0 && (len(latest) < maxCandidates || latest[string(key)] != nil) {
				latest[string(key)] = revision
			}
		}
		for _, revision := range spread(slices.SortedFunc(maps.Values(latest), bytes.Compare)) {
			var kv mvccpb.KeyValue
			if err := proto.Unmarshal(bucket.Get(revision), &kv); err != nil {
				return err
			}
			keys = append(keys, recordOf(&kv))
		}
		return nil
	})
	return keys, err
}

// sampleWAL returns keys that the last committed entries put without a lease, and do not delete again.
func sampleWAL(log *wal.Log) []record {
	var written []string
	var note func(op *pb.RequestOp)
	note = func(op *pb.RequestOp) {
		if put := op.GetRequestPut(); put != nil && put.Lease == 0 {
			written = append(written, string(put.Key))
		}
		if deletion := op.GetRequestDeleteRange(); deletion != nil {
			start, end := string(deletion.Key), string(deletion.RangeEnd)
			written = slices.DeleteFunc(written, func(key string) bool { return key == start || key > start && (key < end || end == "\x00") })
		}
		for _, nested := range op.GetRequestTxn().GetSuccess() {
			note(nested)
		}
	}
	_ = log.Read(log.Commit-min(log.Commit, maxCandidates)+1, log.Commit, func(e wal.Entry) error { // what could be read will do
		if e.Kind() == wal.KeyRequest {
			request := e.Request()
			note(&pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request.GetPut()}})
			note(&pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: request.GetDeleteRange()}})
			note(&pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: request.GetTxn()}})
		}
		return nil
	})
	slices.Sort(written)
	var keys []record
	for _, key := range spread(slices.Compact(written)) {
		keys = append(keys, record{key: key})
	}
	return keys
}

// sampleMember returns keys of all ages from a running member, which needs no quorum.
func sampleMember(ctx context.Context, kv clientv3.KV) (sample, error) {
	listing, err := kv.Get(ctx, "\x00",
		clientv3.WithFromKey(), clientv3.WithKeysOnly(), clientv3.WithLimit(maxCandidates), clientv3.WithSerializable())
	if err != nil {
		return sample{}, err
	}
	slices.SortFunc(listing.Kvs, func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.ModRevision, b.ModRevision) })
	s := sample{revision: listing.Header.Revision}
	for _, listed := range spread(listing.Kvs) {
		s.keys = append(s.keys, record{key: string(listed.Key)})
	}
	s.keys, err = readKeys(ctx, kv, s.keys, s.revision)
	return s, err
}

// readKeys returns a member's records of the keys, in the same order. A revision of 0 selects the current one.
func readKeys(ctx context.Context, kv clientv3.KV, keys []record, revision int64) ([]record, error) {
	found := make([]record, len(keys))
	var group errgroup.Group
	group.SetLimit(parallelReads)
	for i, wanted := range keys {
		group.Go(func() error {
			response, err := kv.Get(ctx, wanted.key, clientv3.WithRev(revision), clientv3.WithSerializable())
			if err == nil && len(response.Kvs) > 0 {
				found[i] = recordOf(response.Kvs[0])
			}
			return err
		})
	}
	return found, group.Wait()
}
