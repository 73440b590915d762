package diagnose

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"runtime/debug"
	"slices"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// sampleSize keys of each side are compared. They are chosen from at most maxCandidates keys or WAL entries.
	sampleSize    = 64
	maxCandidates = 10_000
	// parallelReads limits the requests that are in flight to one member.
	parallelReads = 16
)

// sample holds some of the keys that a member has at a position.
type sample struct {
	position
	cluster identity.ClusterID
	keys    []record
	// find returns the member's records of other keys at that position, in the same order. It is nil if the keys are from a WAL.
	find func(ctx context.Context, keys []record) ([]record, error)
	// isCurrent is set if the member has quorum, so that it has applied the cluster's log. isOutvoted is set if its data differs from a
	// majority's.
	isCurrent, isOutvoted bool
	// err is why the member could not be sampled.
	err error
}

// record is the state of a key. The zero value stands for a key that does not exist.
type record struct {
	key               string
	created, modified int64
	digest            [sha256.Size]byte // of the value
}

func (r record) exists() bool { return r.key != "" }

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

// keys returns the sample of a stopped member's files.
func (d Data) keys() sample {
	if mayStart := d.HasWAL && d.Damage == ""; d.sample == nil || mayStart && !d.Verified {
		return sample{err: errUnverified}
	}
	return *d.sample
}

// sampleFiles samples a stopped member's database or, if that has no readable write, its WAL.
func sampleFiles(files *memberfiles.Files) *sample {
	var s sample
	switch database := files.Database; {
	case database.IsIntact() && database.RestorePoint > 1:
		s = sampleDatabase(database.Path)
	case files.WAL != nil:
		s.keys = sampleWAL(files.WAL)
	}
	if files.Database.IsIntact() { // both figures are from one transaction
		s.position = position{revision: files.Database.RestorePoint, index: files.Database.RaftIndex}
	}
	if files.WAL != nil {
		s.cluster = files.WAL.Cluster
	}
	return &s
}

// sampleDatabase samples the keys that were changed last, which are the ones that a restore abandons. The database must have passed
// verification.
func sampleDatabase(path string) (s sample) {
	s.keys, s.err = scanDatabase(path, maxCandidates, func([]byte) bool { return true }, spread)
	s.find = func(ctx context.Context, keys []record) ([]record, error) {
		places := map[string]int{}
		for i, r := range keys {
			places[r.key] = i
		}
		var found []record
		err, ok := Begin(ctx, func() (err error) {
			isWanted := func(key []byte) bool { _, ok := places[string(key)]; return ok }
			found, err = scanDatabase(path, len(keys), isWanted, slices.Clip)
			return err
		})()
		if !ok {
			return nil, errUnverified
		}
		ordered := make([]record, len(keys))
		for _, r := range found {
			ordered[places[r.key]] = r
		}
		return ordered, err
	}
	return s
}

// scanDatabase finds up to limit live keys that are wanted, newest first. It returns the records of those whose values choose returns.
func scanDatabase(path string, limit int, isWanted func(key []byte) bool, choose func([][]byte) [][]byte) (keys []record, err error) {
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
		seen := map[string]bool{}
		var live [][]byte
		cursor := tx.Bucket([]byte("key")).Cursor()
		for revision, value := cursor.Last(); revision != nil && len(live) < limit; revision, value = cursor.Prev() {
			key := protofield.First(value, 1).Bytes // mvccpb.KeyValue.key; the record of a bump has none
			if len(key) == 0 || !isWanted(key) || seen[string(key)] {
				continue
			}
			seen[string(key)] = true
			if len(revision) == revisionBytes {
				live = append(live, value)
			}
		}
		for _, value := range choose(live) {
			var kv mvccpb.KeyValue
			if err := proto.Unmarshal(value, &kv); err != nil {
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
	written := map[string][sha256.Size]byte{}
	var note func(op *pb.RequestOp)
	note = func(op *pb.RequestOp) {
		if put := op.GetRequestPut(); put != nil && put.Lease == 0 {
			written[string(put.Key)] = sha256.Sum256(put.Value)
		}
		if deletion := op.GetRequestDeleteRange(); deletion != nil {
			start, end := string(deletion.Key), string(deletion.RangeEnd)
			maps.DeleteFunc(written, func(key string, _ [sha256.Size]byte) bool {
				return key == start || key > start && (key < end || end == "\x00")
			})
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
	var keys []record
	for _, key := range spread(slices.Sorted(maps.Keys(written))) {
		keys = append(keys, record{key: key, digest: written[key]})
	}
	return keys
}

// sampleOf samples a running member, which needs no quorum. One that does not serve clients reveals at most its revision.
func (o Options) sampleOf(ctx context.Context, m Member) (s sample) {
	if !m.responds() {
		s.revision = o.Credentials.PeerRevision(ctx, m.PeerURLs[0])
		return s
	}
	s.isCurrent = m.response.Quorum
	s.isOutvoted = m.is(Corrupt)
	s.find = func(ctx context.Context, keys []record) (found []record, err error) {
		err = o.read(ctx, m, func(client *clientv3.Client) (err error) {
			found, err = readKeys(ctx, client, keys, s.revision)
			return err
		})
		return found, err
	}
	s.err = o.read(ctx, m, func(client *clientv3.Client) (err error) {
		if s.keys, s.revision, err = listKeys(ctx, client, 0, math.MaxInt64); err == nil {
			s.keys, err = readKeys(ctx, client, s.keys, s.revision)
		}
		return err
	})
	s.keys = slices.DeleteFunc(s.keys, func(r record) bool { return !r.exists() }) // a corrupt member may list a key that it cannot read
	return s
}

// read calls use with a client that accepts responses only from the member.
func (o Options) read(ctx context.Context, m Member, use func(*clientv3.Client) error) error {
	access := o.Credentials.Access(m.ClientURL, m.response.Cluster)
	access.Member = m.response.Status.Member
	if m.response.Quorum { // a login needs it
		access.Login = o.connection(m.ClientURL).Login
	}
	client, err := harness.DialContext(ctx, m.ClientURL, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	return use(client)
}

// listKeys returns the names of keys of all ages that exist at a revision, and were last changed at or before newest. A revision of 0
// selects the current one, which is also returned. It pages, because etcd loads every value to filter by revision.
func listKeys(ctx context.Context, kv clientv3.KV, revision, newest int64) (keys []record, current int64, _ error) {
	for from := "\x00"; ; {
		page, err := kv.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithKeysOnly(), clientv3.WithLimit(maxCandidates),
			clientv3.WithRev(revision), clientv3.WithSerializable())
		if err != nil {
			return nil, 0, err
		}
		hasMore := page.More && len(page.Kvs) > 0
		if hasMore {
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
		old := slices.DeleteFunc(page.Kvs, func(listed *mvccpb.KeyValue) bool { return listed.ModRevision > newest })
		slices.SortFunc(old, func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.ModRevision, b.ModRevision) })
		for _, listed := range spread(old) {
			keys = append(keys, record{key: string(listed.Key)})
		}
		if len(keys) > 0 || !hasMore {
			return keys, page.Header.Revision, nil
		}
	}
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
