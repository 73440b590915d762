package load

import (
	"context"
	"fmt"
	"math"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// This file lists the requests for each of etcd's validations. Paths are relative to the server directory of etcd 3.7.

const (
	// absentKey never exists. It is under markerPrefix, so checkMarkers detects an invalid put of this key that a member applied.
	absentKey = markerPrefix + "an invalid put"
	// absentLease is never granted.
	absentLease = math.MaxInt64 - 1
	// futureRevision is never reached.
	futureRevision = math.MaxInt64 / 2
	// unknownEnumValue is neither a sort order nor a sort target.
	unknownEnumValue = 9
	// lowRangeEnd sorts before absentKey, so the two form an inverted range. "\x00" would make the range open-ended instead.
	lowRangeEnd = "\x01"
	// The defaults of --max-txn-ops and --max-request-bytes.
	maxTxnOps       = 128
	maxRequestBytes = 1536 << 10
)

// invalidRequests returns the requests that need no preparation, so that they can be sent to any member at any time.
func invalidRequests() []testRequest {
	key := []byte(absentKey)
	return slices.Concat(
		everywhere(malformedOps()...),
		everywhere(conflictingOps()...),
		everywhere(inapplicableOps()...),
		missingLeaseRequests(absentLease, "a lease that does not exist"),
		invalidWatches(),
		unusualRequests(),
		[]testRequest{
			{"a streamed read of an empty key", rpctypes.ErrEmptyKey, streamRange(&pb.RangeRequest{})},
			{"a streamed read at a future revision", rpctypes.ErrFutureRev, streamRange(&pb.RangeRequest{Key: key, Revision: futureRevision})},
			{"a compaction at a future revision", rpctypes.ErrFutureRev, compact(futureRevision)},
			{"a HashKV request at a future revision", rpctypes.ErrFutureRev, hashKV(futureRevision)},
			{"a lease grant with an excessive TTL", rpctypes.ErrLeaseTTLTooLarge, grant(absentLease, clientv3.MaxLeaseTTL+1)},
		},
	)
}

// malformedOps returns the operations that a member rejects before it proposes them (etcdserver/api/v3rpc/key.go).
func malformedOps() []invalidOp {
	key := []byte(absentKey)
	return []invalidOp{
		{name: "a put with an empty key", want: rpctypes.ErrEmptyKey, op: putOp(&pb.PutRequest{})},
		{name: "a read of an empty key", want: rpctypes.ErrEmptyKey, op: rangeOp(&pb.RangeRequest{})},
		{name: "a delete of an empty key", want: rpctypes.ErrEmptyKey, op: deleteOp(&pb.DeleteRangeRequest{RangeEnd: []byte{1}})},
		{name: "a comparison of an empty key", want: rpctypes.ErrEmptyKey, op: txnOp(&pb.TxnRequest{Compare: []*pb.Compare{exists("")}})},
		{name: "an empty operation", want: rpctypes.ErrKeyNotFound, op: &pb.RequestOp{}},
		{
			name: "a read with an unknown sort order",
			want: rpctypes.ErrInvalidSortOption,
			op:   rangeOp(&pb.RangeRequest{Key: key, SortOrder: unknownEnumValue}),
		},
		{
			name: "a read with an unknown sort target",
			want: rpctypes.ErrInvalidSortOption,
			op:   rangeOp(&pb.RangeRequest{Key: key, SortOrder: pb.RangeRequest_ASCEND, SortTarget: unknownEnumValue}),
		},
		{
			name: "a put with both a value and ignore_value",
			want: rpctypes.ErrValueProvided,
			op:   putOp(&pb.PutRequest{Key: key, Value: key, IgnoreValue: true}),
		},
		{
			name: "a put with both a lease and ignore_lease",
			want: rpctypes.ErrLeaseProvided,
			op:   putOp(&pb.PutRequest{Key: key, Lease: absentLease, IgnoreLease: true}),
		},
	}
}

// conflictingOps returns transactions that change a key twice (etcdserver/api/v3rpc/key.go, checkIntervals). It leaves out a put into an
// open-ended range delete, which etcd fails to reject (etcd issue 22376).
func conflictingOps() []invalidOp {
	put := putOp(&pb.PutRequest{Key: []byte(absentKey)})
	del := deleteOp(&pb.DeleteRangeRequest{Key: []byte(absentKey)})
	delRange := deleteOp(&pb.DeleteRangeRequest{Key: []byte(absentKey), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(absentKey))})
	return []invalidOp{
		{name: "two puts of the same key", want: rpctypes.ErrDuplicateKey, op: thenOp(put, put)},
		{name: "a put and a delete of the same key", want: rpctypes.ErrDuplicateKey, op: elseOp(put, del)},
		{name: "a range delete and a put within that range", want: rpctypes.ErrDuplicateKey, op: thenOp(delRange, put)},
		{name: "a nested range delete and a put within that range", want: rpctypes.ErrDuplicateKey, op: thenOp(thenOp(delRange), put)},
		{name: "two nested puts of the same key", want: rpctypes.ErrDuplicateKey, op: thenOp(thenOp(put), elseOp(put))},
	}
}

// inapplicableOps returns the operations that every member must reject on its own when it applies them (etcdserver/txn).
func inapplicableOps() []invalidOp {
	key := []byte(absentKey)
	return ifExecuted(
		invalidOp{name: "a put of a missing key with ignore_value", want: rpctypes.ErrKeyNotFound,
			op: putOp(&pb.PutRequest{Key: key, IgnoreValue: true})},
		invalidOp{name: "a put of a missing key with ignore_lease and prev_kv", want: rpctypes.ErrKeyNotFound,
			op: putOp(&pb.PutRequest{Key: key, IgnoreLease: true, PrevKv: true})},
		invalidOp{name: "a read at a future revision", want: rpctypes.ErrFutureRev,
			op: rangeOp(&pb.RangeRequest{Key: key, Revision: futureRevision})},
		invalidOp{name: "a serializable count-only read at a future revision", want: rpctypes.ErrFutureRev,
			op: rangeOp(&pb.RangeRequest{Key: key, Revision: futureRevision, Serializable: true, CountOnly: true})},
	)
}

// ifExecuted sets onlyIfExecuted on the operations.
func ifExecuted(ops ...invalidOp) []invalidOp {
	for i := range ops {
		ops[i].onlyIfExecuted = true
	}
	return ops
}

// compactedRequests returns the requests for a revision that is below the compaction revision on every member.
func compactedRequests(revision int64) []testRequest {
	read := &pb.RangeRequest{Key: []byte(absentKey), Revision: revision}
	return append(everywhere(ifExecuted(invalidOp{name: "a read at a compacted revision", want: rpctypes.ErrCompacted, op: rangeOp(read)})...),
		testRequest{"a streamed read at a compacted revision", rpctypes.ErrCompacted, streamRange(read)},
		testRequest{"a compaction at an already compacted revision", rpctypes.ErrCompacted, compact(revision)},
		testRequest{"a HashKV request at a compacted revision", rpctypes.ErrCompacted, hashKV(revision)},
	)
}

// missingLeaseRequests returns the requests for a lease that no member has.
func missingLeaseRequests(id int64, description string) []testRequest {
	put := putOp(&pb.PutRequest{Key: []byte(absentKey), Lease: id})
	return append(everywhere(ifExecuted(invalidOp{name: "a put with " + description, want: rpctypes.ErrLeaseNotFound, op: put})...),
		testRequest{"a revocation of " + description, rpctypes.ErrLeaseNotFound, revoke(id)},
		testRequest{"a renewal of " + description, rpctypes.ErrLeaseNotFound, keepAlive(id)},
		testRequest{"a TTL query for " + description, rpctypes.ErrLeaseNotFound, timeToLive(id)},
	)
}

// unusualRequests returns valid requests that are close to invalid ones. They change nothing.
func unusualRequests() []testRequest {
	key := []byte(absentKey)
	put := putOp(&pb.PutRequest{Key: key})
	del := deleteOp(&pb.DeleteRangeRequest{Key: key, PrevKv: true})
	bothBranches := txnOp(&pb.TxnRequest{Success: []*pb.RequestOp{put}, Failure: []*pb.RequestOp{put}})
	return []testRequest{
		{name: "an empty transaction", send: alone(thenOp())},
		{name: "a transaction that deletes a key twice", send: alone(thenOp(del, del))},
		{name: "a transaction that puts the same key in both branches",
			send: alone(txnOp(&pb.TxnRequest{Failure: []*pb.RequestOp{bothBranches}}))},
		{name: "a read with a negative limit", send: alone(rangeOp(&pb.RangeRequest{Key: key, Limit: -1}))},
		{name: "a read with the maximum limit", send: alone(rangeOp(&pb.RangeRequest{Key: key, Limit: math.MaxInt64}))},
		{name: "a read of an inverted range", send: alone(rangeOp(&pb.RangeRequest{Key: key, RangeEnd: []byte(lowRangeEnd)}))},
		{name: "a delete of an inverted range", send: alone(deleteOp(&pb.DeleteRangeRequest{Key: key, RangeEnd: []byte(lowRangeEnd)}))},
	}
}

// oversizedRequests returns the requests at and above etcd's default limits.
func oversizedRequests() []testRequest {
	reads := slices.Repeat([]*pb.RequestOp{rangeOp(&pb.RangeRequest{Key: []byte(absentKey)})}, maxTxnOps+1)
	compares := slices.Repeat([]*pb.Compare{exists(absentKey)}, maxTxnOps+1)
	large := putOp(&pb.PutRequest{Key: []byte(markerPrefix + "an oversized put"), Value: make([]byte, maxRequestBytes)})
	return append(
		everywhere(
			invalidOp{name: "too many operations", want: rpctypes.ErrTooManyOps, op: elseOp(reads...)},
			invalidOp{name: "too many comparisons", want: rpctypes.ErrTooManyOps, op: txnOp(&pb.TxnRequest{Compare: compares})},
		),
		testRequest{name: fmt.Sprintf("a transaction with %d operations", maxTxnOps), send: alone(thenOp(reads[:maxTxnOps]...))},
		testRequest{"an oversized put", rpctypes.ErrRequestTooLarge, alone(large)},
		testRequest{"an oversized transaction", rpctypes.ErrRequestTooLarge, alone(thenOp(large))},
	)
}

// outOfSpaceRequests returns the requests for a cluster with a NOSPACE alarm. It must reject everything that adds data, but still let
// clients read and delete (etcdserver/apply/capped.go).
func outOfSpaceRequests() []testRequest {
	const during = " during a NOSPACE alarm"
	put := putOp(&pb.PutRequest{Key: []byte(markerPrefix + "a put" + during)})
	read := rangeOp(&pb.RangeRequest{Key: []byte(absentKey)})
	del := deleteOp(&pb.DeleteRangeRequest{Key: []byte(absentKey)})
	return []testRequest{
		{"a put" + during, rpctypes.ErrNoSpace, alone(put)},
		{"a transaction with a put" + during, rpctypes.ErrNoSpace, alone(thenOp(put))},
		{"a transaction with a put in its else branch" + during, rpctypes.ErrNoSpace, alone(elseOp(put))},
		{"a transaction with a nested put" + during, rpctypes.ErrNoSpace, alone(thenOp(del, elseOp(put)))},
		{"a lease grant" + during, rpctypes.ErrNoSpace, grant(absentLease-1, sessionTTL)},
		{"a read" + during, nil, alone(read)},
		{"a delete" + during, nil, alone(del)},
		{"a transaction that reads and deletes" + during, nil, alone(thenOp(read, del))},
	}
}

func compact(revision int64) sendFunc {
	return call(pb.NewKVClient, pb.KVClient.Compact, &pb.CompactionRequest{Revision: revision, Physical: true})
}

func hashKV(revision int64) sendFunc {
	return call(pb.NewMaintenanceClient, pb.MaintenanceClient.HashKV, &pb.HashKVRequest{Revision: revision})
}

func grant(id, ttl int64) sendFunc {
	return call(pb.NewLeaseClient, pb.LeaseClient.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
}

func revoke(id int64) sendFunc {
	return call(pb.NewLeaseClient, pb.LeaseClient.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id})
}

// keepAlive renews a lease. etcd reports a missing lease with a TTL of 0, which keepAlive converts to an error.
func keepAlive(id int64) sendFunc {
	return func(ctx context.Context, conn *grpc.ClientConn) error {
		stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: id}); err != nil {
			return err
		}
		resp, err := stream.Recv()
		if err == nil && resp.TTL <= 0 {
			return rpctypes.ErrGRPCLeaseNotFound
		}
		return err
	}
}

// timeToLive queries a lease and its keys. etcd reports a missing lease without a granted TTL, which timeToLive converts to an error.
func timeToLive(id int64) sendFunc {
	return func(ctx context.Context, conn *grpc.ClientConn) error {
		resp, err := pb.NewLeaseClient(conn).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
		if err == nil && resp.GrantedTTL == 0 {
			return rpctypes.ErrGRPCLeaseNotFound
		}
		return err
	}
}

// streamRange receives the first chunk of a streamed range.
func streamRange(r *pb.RangeRequest) sendFunc {
	return func(ctx context.Context, conn *grpc.ClientConn) error {
		stream, err := pb.NewKVClient(conn).RangeStream(ctx, r)
		if err == nil {
			_, err = stream.Recv()
		}
		return err
	}
}
