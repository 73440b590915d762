package drilltest

import (
	"context"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
)

// withoutToken makes a client that has root's password and certificate use the certificate, by answering its login with no token.
//
// A simple token has the Raft index of its login, and a member waits for that index before it accepts or rejects the token. After a
// restore, the index starts over, so every request would hang (https://github.com/etcd-io/etcd/issues/11377).
func withoutToken(root harness.Login) grpc.DialOption {
	return grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
	) error {
		login, isLogin := request.(*etcdserverpb.AuthenticateRequest)
		if isLogin && login.Name == root.User && login.Password == root.Password {
			return nil
		}
		return invoke(ctx, method, request, reply, conn, opts...)
	})
}
