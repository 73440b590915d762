//go:build integration

package load

import (
	"context"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// enableAuth enables authentication and returns the login of root.
func enableAuth(t *testing.T, client *clientv3.Client) harness.Login {
	t.Helper()
	root := harness.Login{User: "root", Password: "root"}
	_, err := client.UserAdd(t.Context(), root.User, root.Password)
	check(t, err)
	_, err = client.UserGrantRole(t.Context(), root.User, "root")
	check(t, err)
	_, err = client.AuthEnable(t.Context())
	check(t, err)
	return root
}

// TestEveryRequestIsConclusive guards against a request that tests nothing because etcd's response is always inconclusive.
func TestEveryRequestIsConclusive(t *testing.T) {
	ctx := t.Context()
	member := loadtest.StartMember(t)
	client := member.Dial(t)
	observer := &Observer{}
	tryEach := func(client *clientv3.Client, requests []testRequest) {
		for _, r := range requests {
			if err := observer.try(ctx, client, "m1", r); err != nil {
				t.Errorf("%s: %v", r.name, err)
			}
		}
	}
	lease, err := client.Grant(ctx, sessionTTL)
	check(t, err)
	put, err := client.Put(ctx, "key", "", clientv3.WithLease(lease.ID))
	check(t, err)
	_, err = client.Compact(ctx, put.Header.Revision)
	check(t, err)
	tryEach(client, slices.Concat(invalidRequests(), oversizedRequests(), compactedRequests(put.Header.Revision-1)))
	check(t, observer.checkMarkers(ctx, client, "m1"))
	if got := member.Revision(t); got != put.Header.Revision {
		t.Errorf("the requests advanced the revision from %d to %d", put.Header.Revision, got)
	}

	limited := LimitedUser(harness.Login{})
	check(t, createLimitedUser(ctx, client, limited))
	enableAuth(t, client)
	limitedClient, err := harness.Dial(member.URL(), harness.Access{Login: limited})
	check(t, err)
	defer limitedClient.Close() //nolint:errcheck // all requests have completed by then
	tryEach(limitedClient, forbiddenRequests(int64(lease.ID)))
	checkKinds(t, observer)

	requests := forbiddenWhileOutOfSpace()
	observer.tryForbidden(ctx, limitedClient, "m1", requests)
	if tested, err := observer.Permissions(); tested["m1"] != int64(len(requests)) || err != nil {
		t.Errorf("got %v tested permissions and error %v, want %d", tested, err, len(requests))
	}
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	observer.tryForbidden(canceled, limitedClient, "m1", requests)
	if _, err := observer.Permissions(); err == nil {
		t.Error("requests without a response were not recorded")
	}
}

func TestTryReportsWrongResults(t *testing.T) {
	client := loadtest.StartMember(t).Dial(t)
	tests := []struct {
		name      string
		want, got error
		kinds     []verdict.Kind
	}{
		{name: "accepted", want: rpctypes.ErrEmptyKey, kinds: []verdict.Kind{verdict.AcceptedInvalid}},
		{name: "permitted", want: rpctypes.ErrPermissionDenied, kinds: []verdict.Kind{verdict.Unprotected}},
		{name: "wrong reason", want: rpctypes.ErrCompacted, got: rpctypes.ErrGRPCFutureRev, kinds: []verdict.Kind{verdict.WrongError}},
		{name: "valid but rejected", got: rpctypes.ErrGRPCFutureRev, kinds: []verdict.Kind{verdict.WrongError}},
		{name: "timeout", want: rpctypes.ErrEmptyKey, got: rpctypes.ErrGRPCTimeout},
		{name: "learner", got: rpctypes.ErrGRPCNotSupportedForLearner},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			observer := &Observer{}
			respond := func(context.Context, *grpc.ClientConn) error { return test.got }
			err := observer.try(t.Context(), client, "m1", testRequest{name: "a request", want: test.want, send: respond})
			if (err == nil) != (len(test.kinds) > 0) {
				t.Errorf("got error %v, want either an error or a violation", err)
			}
			checkKinds(t, observer, test.kinds...)
			if len(observer.Rejected()) != 0 {
				t.Error("the request was counted as correctly rejected")
			}
		})
	}
}

func TestCheckMarkersReportsAnAppliedRequest(t *testing.T) {
	client := loadtest.StartMember(t).Dial(t)
	_, err := client.Put(t.Context(), absentKey, "")
	check(t, err)
	observer := &Observer{}
	check(t, observer.checkMarkers(t.Context(), client, "m1"))
	checkKinds(t, observer, verdict.AcceptedInvalid)
}
