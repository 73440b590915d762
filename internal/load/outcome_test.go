package load

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestClassify(t *testing.T) {
	for _, row := range []struct {
		err  error
		want ledger.Outcome
	}{
		{rpctypes.ErrEmptyKey, ledger.Refused},
		{rpctypes.ErrValueProvided, ledger.Refused},
		{rpctypes.ErrLeaseProvided, ledger.Refused},
		{rpctypes.ErrTooManyOps, ledger.Refused},
		{rpctypes.ErrDuplicateKey, ledger.Refused},
		{rpctypes.ErrKeyNotFound, ledger.Refused},
		{rpctypes.ErrRequestTooLarge, ledger.Refused},
		{rpctypes.ErrTooManyRequests, ledger.Refused},
		{rpctypes.ErrLeaseNotFound, ledger.Refused},
		{rpctypes.ErrLeaseExist, ledger.Refused},
		{rpctypes.ErrLeaseTTLTooLarge, ledger.Refused},
		{rpctypes.ErrNotCapable, ledger.Refused},
		{rpctypes.ErrGRPCNotSupportedForLearner, ledger.Refused},
		{rpctypes.ErrInvalidAuthToken, ledger.Refused},
		{rpctypes.ErrUserEmpty, ledger.Refused},
		{rpctypes.ErrAuthOldRevision, ledger.Refused},
		{rpctypes.ErrPermissionDenied, ledger.Refused},
		{rpctypes.ErrGRPCLeaseNotFound, ledger.Refused}, // as returned by a direct gRPC call, which the client does not translate
		{fmt.Errorf("wrapped: %w", rpctypes.ErrLeaseNotFound), ledger.Refused},
		// The server sends this error with code Unknown, so only its text identifies it.
		{status.Error(codes.Unknown, rpctypes.ErrTooManyRequests.Error()), ledger.Refused},

		{rpctypes.ErrNoSpace, ledger.Unknown},
		{rpctypes.ErrCorrupt, ledger.Unknown},
		{rpctypes.ErrNoLeader, ledger.Unknown},
		{rpctypes.ErrNotLeader, ledger.Unknown},
		{rpctypes.ErrLeaderChanged, ledger.Unknown},
		{rpctypes.ErrStopped, ledger.Unknown},
		{rpctypes.ErrTimeout, ledger.Unknown},
		{rpctypes.ErrTimeoutDueToLeaderFail, ledger.Unknown},
		{rpctypes.ErrTimeoutDueToConnectionLost, ledger.Unknown},
		{rpctypes.ErrTimeoutWaitAppliedIndex, ledger.Unknown},
		{rpctypes.ErrUnhealthy, ledger.Unknown},
		{rpctypes.ErrGRPCCanceled, ledger.Unknown},
		{rpctypes.ErrGRPCDeadlineExceeded, ledger.Unknown},
		{context.Canceled, ledger.Unknown},
		{context.DeadlineExceeded, ledger.Unknown},
		{status.Error(codes.Unavailable, "connection refused"), ledger.Unknown},
		{status.Error(codes.Unavailable, "error reading from server: EOF"), ledger.Unknown},
		{status.Error(codes.ResourceExhausted, "received message larger than max"), ledger.Unknown},
		{status.Error(codes.Unknown, "raft proposal dropped"), ledger.Refused},
		{errors.New("something else"), ledger.Unknown},
	} {
		if got := classify(row.err); got != row.want {
			t.Errorf("classify(%v) = %s, want %s", row.err, got, row.want)
		}
	}
}

// TestRefusedWritesHaveNoEffect triggers the refusals that a client can cause on a real etcd server.
func TestRefusedWritesHaveNoEffect(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	before := m.Revision(t)
	put := clientv3.OpPut("k", "v")
	withMissingLease := clientv3.WithLease(99) // never granted
	leasedPut := clientv3.OpPut("l", "v", withMissingLease)
	oversized := string(make([]byte, 1600<<10)) // etcd's --max-request-bytes is 1536 KiB
	many := make([]clientv3.Op, 129)            // etcd's --max-txn-ops is 128
	for i := range many {
		many[i] = clientv3.OpPut(fmt.Sprint(i), "v")
	}
	for name, call := range map[string]func() error{
		"empty key":       func() error { _, err := client.Put(ctx, "", "v"); return err },
		"duplicate key":   func() error { _, err := client.Txn(ctx).Then(put, put).Commit(); return err },
		"too many ops":    func() error { _, err := client.Txn(ctx).Then(many...).Commit(); return err },
		"too large":       func() error { _, err := client.Put(ctx, "k", oversized); return err },
		"lease not found": func() error { _, err := client.Put(ctx, "k", "v", withMissingLease); return err },
		"TTL too large":   func() error { _, err := client.Grant(ctx, 10_000_000_000); return err },
		"lease in txn":    func() error { _, err := client.Txn(ctx).Then(put, leasedPut).Commit(); return err },
		"key not found":   func() error { _, err := client.Put(ctx, "k", "", clientv3.WithIgnoreValue()); return err },
	} {
		err := call()
		if err == nil || classify(err) != ledger.Refused {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
	if after := m.Revision(t); after != before {
		t.Errorf("refused writes moved the store from revision %d to %d", before, after)
	}
}

func TestDuplicateLeaseIDIsRefused(t *testing.T) {
	ctx := t.Context()
	client := loadtest.StartMember(t).Dial(t)
	grant := operation{kind: ledger.OpGrant, lease: 4711, ttl: 60}
	_, err := grant.send(ctx, client, nil)
	check(t, err)
	if _, err = grant.send(ctx, client, nil); err == nil || classify(err) != ledger.Refused {
		t.Errorf("second grant: got %v, want a refusal", err)
	}
}
