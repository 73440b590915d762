//go:build integration

package collect

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// awaitStorageVersion waits for the version that etcd sets some time after it has started to serve.
func awaitStorageVersion(t *testing.T, c *clientv3.Client) {
	t.Helper()
	check(t, await.Until(t.Context(), await.Condition{Name: "the storage version", Timeout: time.Minute}, func(ctx context.Context) error {
		status, err := c.Status(ctx, c.Endpoints()[0])
		if err == nil && status.StorageVersion != "3.7.0" {
			return fmt.Errorf("it is %s", status.StorageVersion)
		}
		return err
	}))
}

func TestReadState(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	c := m.Dial(t)
	must := func(_ any, err error) {
		t.Helper()
		check(t, err)
	}
	awaitStorageVersion(t, c)
	var want []ledger.Lease
	for id := int64(40); id > 0; id-- { // more than leaseConcurrency, granted in descending order
		must(pb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: 600 + id}))
		want = append(want, ledger.Lease{ID: id, TTL: 600 + id})
	}
	slices.SortFunc(want, func(a, b ledger.Lease) int { return cmp.Compare(a.ID, b.ID) })
	for _, key := range []string{"z", "a"} {
		must(c.Put(ctx, key, "v", clientv3.WithLease(7)))
		want[6].Keys = append([]ledger.Key{ledger.Key(key)}, want[6].Keys...)
	}
	must(c.RoleAdd(ctx, "root"))
	must(c.RoleAdd(ctx, "reader"))
	must(c.RoleGrantPermission(ctx, "reader", "x", "y", clientv3.PermissionType(clientv3.PermRead)))
	must(c.RoleGrantPermission(ctx, "reader", "a", "", clientv3.PermissionType(clientv3.PermReadWrite)))
	must(c.UserAdd(ctx, "root", "secret"))
	must(c.UserGrantRole(ctx, "root", "root"))
	must(c.UserAdd(ctx, "anna", "secret"))
	must(c.AuthEnable(ctx))

	if state, err := ReadState(ctx, m.Dial(t), func(ledger.Lease) error { return nil }); err == nil {
		t.Errorf("unauthenticated client: got %+v, want an error", state)
	}
	root, err := harness.Dial(m.URL(), harness.Access{Login: harness.Login{User: "root", Password: "secret"}})
	check(t, err)
	defer func() { _ = root.Close() }()
	must(pb.NewMaintenanceClient(root.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
		Action:   pb.AlarmRequest_ACTIVATE,
		MemberID: 77,
		Alarm:    pb.AlarmType_NOSPACE,
	}))
	var leases []ledger.Lease
	state, err := ReadState(ctx, root, func(l ledger.Lease) error {
		if l.Left < 0 || l.Left > l.TTL {
			return fmt.Errorf("lease %+v has a remaining TTL out of range", l)
		}
		l.Left = 0
		leases = append(leases, l)
		return nil
	})
	check(t, err)
	if !reflect.DeepEqual(leases, want) {
		t.Errorf("got leases  %+v\nwant leases %+v", leases, want)
	}
	wantState := ledger.State{
		Auth: ledger.Auth{
			Enabled:  true,
			Revision: state.Auth.Revision,
			Users:    []ledger.User{{Name: "anna"}, {Name: "root", Roles: []string{"root"}}},
			Roles: []ledger.Role{
				{Name: "reader", Permissions: []ledger.Permission{{Type: "READWRITE", Key: "a"}, {Type: "READ", Key: "x", End: "y"}}},
				{Name: "root"},
			},
		},
		Alarms:         []ledger.Alarm{{Member: 77, Type: "NOSPACE"}},
		Members:        []ledger.MemberSeat{{ID: state.Members[0].ID, Name: "m1", PeerURLs: []string{"http://127.0.0.1:1"}}},
		StorageVersion: "3.7.0",
		Leases:         40,
	}
	if !reflect.DeepEqual(state, wantState) || state.Members[0].ID == 0 || state.Auth.Revision < 2 {
		t.Errorf("got  %+v\nwant %+v", state, wantState)
	}
}

// TestAuthStatusOnEtcd34 simulates etcd 3.4 by rejecting the AuthStatus RPC as unimplemented.
func TestAuthStatusOnEtcd34(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{m.URL()},
		DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(func(
			ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
		) error {
			if method == pb.Auth_AuthStatus_FullMethodName {
				return status.Error(codes.Unimplemented, "unknown method AuthStatus for service etcdserverpb.Auth")
			}
			return invoke(ctx, method, req, reply, conn, opts...)
		})},
	})
	check(t, err)
	defer func() { _ = client.Close() }()
	expect := func(want bool) {
		t.Helper()
		if on, revision, err := AuthStatus(ctx, client); on != want || revision != 0 || err != nil {
			t.Errorf("got %t, revision %d, %v, want %t and revision 0", on, revision, err, want)
		}
	}
	must := func(_ any, err error) {
		t.Helper()
		check(t, err)
	}
	expect(false)
	must(client.UserAdd(ctx, "root", "secret"))
	must(client.UserGrantRole(ctx, "root", "root"))
	must(client.AuthEnable(ctx))
	expect(true)
}
