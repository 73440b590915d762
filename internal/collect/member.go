package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// ErrBehind is returned by ReadBack if the member has not reached the requested revision.
var ErrBehind = errors.New("the member has not reached the revision")

// ReadSpec specifies the data that ReadBack reads from a member.
type ReadSpec struct {
	// Revision is the revision at which the history ends and at which the keyspace and HashKV are read. It must be at least 1.
	Revision int64
	// Compacted is the compaction revision, or 0 or less if there is none. The history starts at the next revision.
	Compacted int64
	// DigestKey is the secret key for the digests that are reported instead of values.
	DigestKey []byte
	// History is called for every record from Compacted+1 to Revision, including tombstones, ordered by Rev and then Sub. If it is nil, the
	// history is not read. If it returns an error, ReadBack stops and returns that error, wrapped.
	//
	// Only read a history that fits into the member's memory, because etcd decodes all of it at once.
	History func(ledger.Record) error
	// Keyspace is called for every key at Revision, in ascending order. If it is nil, the keyspace is not read. Errors are handled as for
	// History.
	Keyspace func(ledger.KeyValue) error
	// PageStarts, if not nil, yields keys that divide the expected keyspace into pages of a suitable size. All keys are read regardless.
	// Without it, the time to read the keyspace grows quadratically, because etcd counts all remaining keys for each page. It cannot be
	// used with a client that has a key prefix.
	PageStarts ledger.Stream[ledger.KeyValue]
	// MarkerKey is a key that the caller has written after Revision. Its watch event marks the end of the history. It is required if History
	// is set.
	MarkerKey string
	// HashOptional accepts a member that has been compacted at Revision and refuses to hash it, if its etcd version is known to do so. See
	// etcdversion.RefusesCompactedHash.
	HashOptional bool
}

// Readback is the result of ReadBack.
type Readback struct {
	Records   int64 // number of records passed to ReadSpec.History
	Keys      int64 // number of keys passed to ReadSpec.Keyspace
	HashKV    uint32
	HashFrom  int64 // compaction revision above which HashKV was computed; -1 if there is none
	NoHash    bool  // see ReadSpec.HashOptional
	MemberID  identity.MemberID
	ClusterID identity.ClusterID
	// OutOfOrder reports whether a record arrived after a record with a higher revision, which only happens with corrupt data. Such a
	// history must be sorted before it is compared.
	OutOfOrder bool
	// Revision is the member's revision after the read. It can be higher than ReadSpec.Revision.
	Revision int64
}

// ReadBack reads one member's history with a watch, its keys with serializable range requests, and its HashKV. None of these requests
// involves another member, so ReadBack also works on a member that has no leader or whose data has diverged.
//
// The client must have exactly one endpoint. ReadBack fails if a different member starts responding at that endpoint, or if the requested
// revisions have been compacted. If the member has not reached the revision or has not applied the write of the marker key, the error wraps
// ErrBehind and the result contains the member's IDs and revision.
func ReadBack(ctx context.Context, client *clientv3.Client, spec ReadSpec) (Readback, error) {
	r := memberReader{client: client, spec: spec}
	if err := r.read(ctx); err != nil {
		return r.result, fmt.Errorf("read data at revision %d: %w", spec.Revision, err)
	}
	return r.result, nil
}

// memberReader holds the state of one call to ReadBack.
type memberReader struct {
	client *clientv3.Client
	spec   ReadSpec
	result Readback
}

func (r *memberReader) read(ctx context.Context) error {
	if n := len(r.client.Endpoints()); n != 1 {
		return fmt.Errorf("the client must have exactly one endpoint, but has %d", n)
	}
	if r.spec.Revision < 1 {
		return errors.New("the revision must be at least 1")
	}
	if err := r.checkCaughtUp(ctx); err != nil {
		return err
	}
	if err := r.readHistory(ctx); err != nil {
		return fmt.Errorf("read history: %w", err)
	}
	return r.readKeyspaceAndHash(ctx)
}

// readKeyspaceAndHash reads the keyspace and HashKV. For a large keyspace, the member computes the hash while the keys are being read.
func (r *memberReader) readKeyspaceAndHash(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	getHash := sync.OnceValues(func() (*clientv3.HashKVResponse, error) {
		return requestHash(ctx, r.client, r.spec.Revision)
	})
	if r.spec.PageStarts != nil {
		wg.Go(func() { _, _ = getHash() }) // the call below returns the result
	}
	if err := r.readKeyspace(ctx); err != nil {
		return fmt.Errorf("read keyspace: %w", err)
	}
	hash, err := getHash()
	if r.spec.HashOptional && errors.Is(err, rpctypes.ErrCompacted) {
		status, statusErr := r.client.Status(ctx, r.client.Endpoints()[0])
		if statusErr == nil && etcdversion.RefusesCompactedHash(status.Version) {
			r.result.NoHash = true
			return nil
		}
		err = errors.Join(err, statusErr)
	}
	if err == nil {
		err = r.recordHash(hash)
	}
	if err != nil {
		return fmt.Errorf("read hash: %w", err)
	}
	return nil
}

// checkCaughtUp returns ErrBehind if the member lacks the revision or the marker key. Without this check, the history watch would block
// until they arrive.
func (r *memberReader) checkCaughtUp(ctx context.Context) error {
	resp, err := r.client.Get(ctx, cmp.Or(r.spec.MarkerKey, keypage.FirstKey), clientv3.WithSerializable())
	if err != nil {
		return fmt.Errorf("get current revision: %w", err)
	}
	r.result.MemberID = identity.MemberID(resp.Header.GetMemberId())
	r.result.ClusterID = identity.ClusterID(resp.Header.GetClusterId())
	r.result.Revision = resp.Header.GetRevision()
	if r.result.Revision < r.spec.Revision {
		return fmt.Errorf("%w (current revision %d)", ErrBehind, r.result.Revision)
	}
	hasMarker := len(resp.Kvs) > 0 && resp.Kvs[0].ModRevision > r.spec.Revision
	if r.spec.History != nil && !hasMarker {
		return fmt.Errorf("%w at which marker key %q was written (current revision %d)", ErrBehind, r.spec.MarkerKey, r.result.Revision)
	}
	return nil
}

func (r *memberReader) recordHash(resp *clientv3.HashKVResponse) error {
	if err := r.checkIDs(resp.Header); err != nil {
		return err
	}
	r.result.HashKV = resp.Hash
	r.result.HashFrom = resp.CompactRevision
	r.result.Revision = resp.Header.GetRevision()
	return nil
}

// checkIDs returns an error if a response has different member and cluster IDs than the first one. That can happen because the address of
// a stopped member can be reused.
func (r *memberReader) checkIDs(header *pb.ResponseHeader) error {
	member := identity.MemberID(header.GetMemberId())
	cluster := identity.ClusterID(header.GetClusterId())
	if member != r.result.MemberID || cluster != r.result.ClusterID {
		return fmt.Errorf("member %s of cluster %s responded instead of member %s of cluster %s",
			member, cluster, r.result.MemberID, r.result.ClusterID)
	}
	return nil
}
