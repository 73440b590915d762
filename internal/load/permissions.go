package load

import (
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
)

// The keys of the limited user, who may also read and write the keys under markerPrefix. None of them exists.
const (
	readOnlyKey  = "/limited/read-only"
	writeOnlyKey = "/limited/write-only"
	forbiddenKey = "/limited/forbidden"
)

// LimitedUser returns the login of a user with few permissions. The password is derived from root's password, which is random.
func LimitedUser(root harness.Login) harness.Login {
	return harness.Login{User: "etcd-drill-limited", Password: "limited" + root.Password}
}

// createLimitedUser creates the user and a role of the same name.
func createLimitedUser(ctx context.Context, client *clientv3.Client, login harness.Login) error {
	// The client may retry a request that was already applied.
	if _, err := client.RoleAdd(ctx, login.User); err != nil && !errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
		return err
	}
	permissions := []struct {
		key, end string
		kind     clientv3.PermissionType
	}{
		{key: markerPrefix, end: clientv3.GetPrefixRangeEnd(markerPrefix), kind: clientv3.PermissionType(clientv3.PermReadWrite)},
		{key: readOnlyKey, kind: clientv3.PermissionType(clientv3.PermRead)},
		{key: writeOnlyKey, kind: clientv3.PermissionType(clientv3.PermWrite)},
	}
	for _, p := range permissions {
		if _, err := client.RoleGrantPermission(ctx, login.User, p.key, p.end, p.kind); err != nil {
			return err
		}
	}
	if _, err := client.UserAdd(ctx, login.User, login.Password); err != nil && !errors.Is(err, rpctypes.ErrUserAlreadyExist) {
		return err
	}
	_, err := client.UserGrantRole(ctx, login.User, login.User)
	return err
}

// forbiddenRequests returns requests that the limited user must be denied (server/etcdserver/apply/auth.go), and a few similar ones that
// must succeed. The lease must exist and have a key that the user may neither read nor write. The administrative requests are harmless if a
// member accepts them.
func forbiddenRequests(lease int64) []testRequest {
	denied := rpctypes.ErrPermissionDenied
	readOnly := []byte(readOnlyKey)
	fromKey := []byte{0}
	foreignLease := fmt.Sprintf("lease %x (attached to another user's key)", lease)
	return slices.Concat(everywhere(forbiddenOps(lease)...), []testRequest{
		{"a read of a readable key", nil, alone(rangeOp(&pb.RangeRequest{Key: readOnly}))},
		{"a delete of a write-only key", nil, alone(deleteOp(&pb.DeleteRangeRequest{Key: []byte(writeOnlyKey)}))},
		{"a watch of a readable key", nil, createWatch(&pb.WatchCreateRequest{Key: readOnly})},
		{"a streamed read of a forbidden key", denied, streamRange(&pb.RangeRequest{Key: []byte(forbiddenKey)})},
		{"a watch of a write-only key", denied, forbiddenWatch(&pb.WatchCreateRequest{Key: []byte(writeOnlyKey)})},
		{"an open-ended watch that starts at a readable key", denied,
			forbiddenWatch(&pb.WatchCreateRequest{Key: readOnly, RangeEnd: fromKey})},
		{"a renewal of " + foreignLease, denied, keepAlive(lease)},
		{"a request to list the keys of " + foreignLease, denied, timeToLive(lease)},
		{"a revocation of " + foreignLease, denied, revoke(lease)},
		{"a request to list all leases", denied, call(pb.NewLeaseClient, pb.LeaseClient.LeaseLeases, &pb.LeaseLeasesRequest{})},
		{"a compaction request", denied, compact(futureRevision)},
		{"a HashKV request", denied, hashKV(0)},
		{"a Hash request", denied, call(pb.NewMaintenanceClient, pb.MaintenanceClient.Hash, &pb.HashRequest{})},
		{"a defragmentation request", denied, call(pb.NewMaintenanceClient, pb.MaintenanceClient.Defragment, &pb.DefragmentRequest{})},
		{"a snapshot request", denied, startSnapshot},
		{"a request to list all users", denied, call(pb.NewAuthClient, pb.AuthClient.UserList, &pb.AuthUserListRequest{})},
		{"a request to get the root user", denied, call(pb.NewAuthClient, pb.AuthClient.UserGet, &pb.AuthUserGetRequest{Name: "root"})},
		{"a request to disarm an alarm", denied, call(pb.NewMaintenanceClient, pb.MaintenanceClient.Alarm,
			&pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, Alarm: pb.AlarmType_NOSPACE})},
	})
}

// forbiddenOps returns the operations that the limited user must be denied.
func forbiddenOps(lease int64) []invalidOp {
	readOnly := []byte(readOnlyKey)
	writeOnly := []byte(writeOnlyKey)
	ops := []invalidOp{
		{name: "a read of a write-only key", op: rangeOp(&pb.RangeRequest{Key: writeOnly})},
		{name: "an open-ended count-only read that starts at a readable key",
			op: rangeOp(&pb.RangeRequest{Key: readOnly, RangeEnd: []byte{0}, CountOnly: true})},
		{name: "a comparison of a forbidden key", op: txnOp(&pb.TxnRequest{Compare: []*pb.Compare{exists(forbiddenKey)}})},
		{name: "a put of a read-only key", op: putOp(&pb.PutRequest{Key: readOnly})},
		{name: "a put of a write-only key with prev_kv", op: putOp(&pb.PutRequest{Key: writeOnly, PrevKv: true})},
		{name: "a put with the lease of another user's key", op: putOp(&pb.PutRequest{Key: []byte(absentKey), Lease: lease})},
		{name: "a delete of a read-only key", op: deleteOp(&pb.DeleteRangeRequest{Key: readOnly})},
		{name: "a delete of a write-only key with prev_kv", op: deleteOp(&pb.DeleteRangeRequest{Key: writeOnly, PrevKv: true})},
		{name: "a delete of a range that is only partly writable",
			op: deleteOp(&pb.DeleteRangeRequest{Key: writeOnly, RangeEnd: []byte(writeOnlyKey + "z")})},
	}
	for i := range ops {
		ops[i].want = rpctypes.ErrPermissionDenied
	}
	return ops
}

// forbiddenWhileOutOfSpace returns requests that the limited user must still be denied during a NOSPACE alarm, when etcd applies requests
// differently (server/etcdserver/apply/uber_applier.go, restoreAlarms).
func forbiddenWhileOutOfSpace() []testRequest {
	del := deleteOp(&pb.DeleteRangeRequest{Key: []byte(forbiddenKey)})
	return []testRequest{
		{"a delete of a forbidden key during a NOSPACE alarm", rpctypes.ErrPermissionDenied, alone(del)},
		{"a transaction that deletes a forbidden key during a NOSPACE alarm", rpctypes.ErrPermissionDenied, alone(thenOp(del))},
	}
}

// startSnapshot receives the first chunk of a snapshot.
func startSnapshot(ctx context.Context, conn *grpc.ClientConn) error {
	stream, err := pb.NewMaintenanceClient(conn).Snapshot(ctx, &pb.SnapshotRequest{})
	if err == nil {
		_, err = stream.Recv()
	}
	return err
}
