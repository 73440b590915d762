package collect

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
)

// ErrHashRefused means that a member rejects HashKV for a revision at which it serves the keys, and that no known bug explains this.
var ErrHashRefused = errors.New("the member refuses HashKV for a revision that it can read")

// requestHash calls HashKV on the client's only endpoint. If the member refuses, requestHash reads that revision and asks again, because a
// member that was behind or was compacting has a reason. The error wraps ErrHashRefused if it had none.
func requestHash(ctx context.Context, client *clientv3.Client, revision int64) (*clientv3.HashKVResponse, error) {
	endpoint := client.Endpoints()[0]
	isReadable := func() bool {
		_, err := client.Get(ctx, keypage.FirstKey, clientv3.WithSerializable(), clientv3.WithRev(revision), clientv3.WithCountOnly())
		return err == nil
	}
	resp, err := client.HashKV(ctx, endpoint, revision)
	if !isRefusal(err) || !isReadable() {
		return resp, err
	}
	if resp, err = client.HashKV(ctx, endpoint, revision); !isRefusal(err) || !isReadable() {
		return resp, err
	}
	if errors.Is(err, rpctypes.ErrCompacted) {
		if member, statusErr := client.Status(ctx, endpoint); statusErr != nil || etcdversion.RefusesCompactedHash(member.Version) {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: %w", ErrHashRefused, err)
}

// isRefusal reports whether err is the member's own response, and concerns neither its availability nor the client's permissions.
func isRefusal(err error) bool {
	var code codes.Code
	if etcdErr, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = etcdErr.Code()
	} else if s, ok := status.FromError(err); ok {
		code = s.Code()
	}
	others := []codes.Code{codes.OK, codes.Canceled, codes.Unavailable, codes.PermissionDenied, codes.Unauthenticated}
	return !slices.Contains(others, code) && !transient.Is(err)
}
