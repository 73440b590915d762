package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// ReadSpec says what to read from a member.
type ReadSpec struct {
	// Revision is the last revision of the history, and the revision of the keyspace and of HashKV; at least 1.
	Revision int64
	// Compacted is the compaction point: the history begins at the revision after it. 0 or less for none.
	Compacted int64
	// DigestKey is the key of the values' digests, see ledger.Digest.
	DigestKey []byte
	// History receives every record from Compacted+1 to Revision, including tombstones, sorted by Rev, then Sub. Keyspace receives every
	// key at Revision, sorted. If one returns an error, ReadBack returns it, wrapped. If one is nil, that part is not read. Read the
	// history only of small stores: for every thousand revisions that it sends, etcd reads the whole remaining history
	// (server/storage/mvcc/watchable_store.go, syncWatchers).
	History  func(ledger.Record) error
	Keyspace func(ledger.KeyValue) error
	// Later is a key that the caller has put after Revision. Its event proves the end of the history. It is required only with History.
	Later string
}

// Readback is the result of ReadBack.
type Readback struct {
	Records   int64 // given to History
	Keys      int64 // given to Keyspace
	HashKV    uint32
	HashFrom  int64 // the compaction revision above which HashKV was computed; -1 for none
	MemberID  identity.MemberID
	ClusterID identity.ClusterID
	// Disordered is set if a record came after one with a higher revision. This happens only with damaged data. The history must then be
	// sorted before it can be compared.
	Disordered bool
	// Revision is the revision of the member after the read; it can be above ReadSpec.Revision.
	Revision int64
}

// ReadBack reads one member: its history by a watch, its keys by serializable ranges, and its HashKV. No request needs another member, so
// it also reads a member without a leader or with diverged data.
//
// The client must have exactly one endpoint. It is an error if another member answers there, or if the member has compacted the requested
// revisions. If the member has not reached the revision or lacks the later write, the error wraps ErrBehind, and the Readback has its IDs
// and revision.
func ReadBack(ctx context.Context, client *clientv3.Client, spec ReadSpec) (Readback, error) {
	r := reading{client: client, spec: spec, digest: ledger.Digester(spec.DigestKey)}
	if err := r.all(ctx); err != nil {
		return r.result, fmt.Errorf("read back at revision %d: %w", spec.Revision, err)
	}
	return r.result, nil
}

type reading struct {
	client *clientv3.Client
	spec   ReadSpec
	digest func([]byte) string
	result Readback
}

func (r *reading) all(ctx context.Context) error {
	if n := len(r.client.Endpoints()); n != 1 {
		return fmt.Errorf("the client knows %d endpoints instead of one", n)
	}
	if r.spec.Revision < 1 {
		return errors.New("an etcd store has no revision below 1")
	}
	if err := r.present(ctx); err != nil {
		return err
	}
	if err := r.history(ctx); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if err := r.keyspace(ctx); err != nil {
		return fmt.Errorf("keyspace: %w", err)
	}
	if err := r.hash(ctx); err != nil {
		return fmt.Errorf("hash: %w", err)
	}
	return nil
}

// ErrBehind means that a member has not reached the requested revision.
var ErrBehind = errors.New("the member has not reached the revision")

// present makes sure that the member has reached the revision: a watch that begins in its future waits for it to come.
func (r *reading) present(ctx context.Context) error {
	resp, err := r.client.Get(ctx, cmp.Or(r.spec.Later, "\x00"), clientv3.WithSerializable())
	if err != nil {
		return fmt.Errorf("ask how far the member is: %w", err)
	}
	if err := r.sameMember(resp.Header); err != nil {
		return err
	}
	if r.result.Revision = resp.Header.GetRevision(); r.result.Revision < r.spec.Revision {
		return fmt.Errorf("%w: it is at %d", ErrBehind, r.result.Revision)
	}
	if r.spec.History != nil && (len(resp.Kvs) == 0 || resp.Kvs[0].ModRevision <= r.spec.Revision) {
		return fmt.Errorf("%w: it is at %d and shows no later write of %q", ErrBehind, r.result.Revision, r.spec.Later)
	}
	return nil
}

func (r *reading) hash(ctx context.Context) error {
	resp, err := r.client.HashKV(ctx, r.client.Endpoints()[0], r.spec.Revision)
	if err != nil {
		return err
	}
	if err := r.sameMember(resp.Header); err != nil {
		return err
	}
	r.result.HashKV, r.result.HashFrom = resp.Hash, resp.CompactRevision
	r.result.Revision = resp.Header.GetRevision()
	return nil
}

// sameMember returns an error if the IDs differ from those of the first response, because the address of a stopped member can be reused.
func (r *reading) sameMember(header *pb.ResponseHeader) error {
	member, cluster := identity.MemberID(header.GetMemberId()), identity.ClusterID(header.GetClusterId())
	if r.result.MemberID == 0 {
		r.result.MemberID, r.result.ClusterID = member, cluster
	}
	if member != r.result.MemberID || cluster != r.result.ClusterID {
		return fmt.Errorf("member %s of cluster %s answers in the place of %s of %s",
			member, cluster, r.result.MemberID, r.result.ClusterID)
	}
	return nil
}
