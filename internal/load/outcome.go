package load

import (
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// classify returns the outcome of a write that failed with err. The outcome is Refused if err proves that the write had no effect, and
// Unknown otherwise.
func classify(err error) ledger.Outcome {
	// The client converts most gRPC errors to etcd's error values. rpctypes.Error converts the rest by matching their text.
	translated := rpctypes.Error(err)
	if err != nil && status.Convert(err).Message() == proposalDropped {
		return ledger.Refused
	}
	if slices.ContainsFunc(refusalErrors(), func(refusal error) bool { return errors.Is(translated, refusal) }) {
		return ledger.Refused
	}
	return ledger.Unknown
}

// proposalDropped is the text of Raft's ErrProposalDropped, which has no etcd error code. It means that Raft did not accept the proposal
// (etcdserver/v3_server.go, processInternalRaftRequestOnce).
const proposalDropped = "raft proposal dropped"

// refusalErrors lists the errors that prove that a put, delete, transaction or grant has no effect: etcd returns them before it proposes
// the request, or from an apply that changes nothing. Paths are relative to the server directory of etcd 3.7.
//
// These errors are not refusals:
//   - ErrNoSpace: api/v3rpc/quota.go (quotaAlarmer.check) returns it before the proposal, but etcdserver/apply/quota.go
//     (quotaApplierV3.Put, Txn, LeaseGrant) returns the same error after the write was applied.
//   - ErrCorrupt: etcdserver/apply/corrupt.go applies nothing, but the members of a corrupt cluster disagree, so one
//     member's response says nothing about the others.
//   - ErrNoLeader: api/v3rpc/interceptor.go returns it before the proposal, but only for requests that require a leader. The
//     workload sends no such writes. Without a leader, a proposal fails with ErrTimeout.
//   - ErrNotLeader and ErrLeaderChanged: no write path of 3.7 returns them.
//   - ErrTimeout and its variants, ErrStopped, ErrCanceled: etcdserver/v3_server.go (processInternalRaftRequestOnce,
//     parseProposeCtxErr) returns them after the proposal.
func refusalErrors() []error {
	return []error{
		rpctypes.ErrEmptyKey,      // api/v3rpc/key.go: checkPutRequest, checkDeleteRequest, checkTxnRequest
		rpctypes.ErrValueProvided, // api/v3rpc/key.go: checkPutRequest
		rpctypes.ErrLeaseProvided, // api/v3rpc/key.go: checkPutRequest
		rpctypes.ErrTooManyOps,    // api/v3rpc/key.go: checkTxnRequest
		rpctypes.ErrDuplicateKey,  // api/v3rpc/key.go: checkIntervals
		// api/v3rpc/key.go: checkRequestOp; etcdserver/txn/put.go: checkAndGetPrevKV, before the put
		rpctypes.ErrKeyNotFound,
		rpctypes.ErrRequestTooLarge,                            // etcdserver/v3_server.go: processInternalRaftRequestOnce
		rpctypes.ErrTooManyRequests,                            // etcdserver/v3_server.go: processInternalRaftRequestOnce
		rpctypes.ErrLeaseNotFound,                              // etcdserver/txn/put.go: checkLease; txn.go: checkTxn
		rpctypes.ErrLeaseExist,                                 // lease/lessor.go: Grant
		rpctypes.ErrLeaseTTLTooLarge,                           // lease/lessor.go: Grant
		rpctypes.ErrNotCapable,                                 // api/v3rpc/interceptor.go: newUnaryInterceptor
		rpctypes.ErrInvalidAuthToken,                           // etcdserver/v3_server.go: AuthInfoFromCtx, before Propose
		rpctypes.ErrUserEmpty,                                  // auth/store.go: isOpPermitted, called by etcdserver/apply/auth.go
		rpctypes.ErrAuthOldRevision,                            // auth/store.go: isOpPermitted, as above
		rpctypes.ErrPermissionDenied,                           // auth/store.go: isOpPermitted, as above
		rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner), // api/v3rpc/interceptor.go: newUnaryInterceptor
	}
}
