package admin

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// guarded is a server with the users of MakeUsers. Each of its defects is off.
type guarded struct {
	pb.UnimplementedAuthServer
	pb.UnimplementedKVServer
	passwords map[string][]string

	anyPassword, noPassword, mayAll, mayNothing bool
}

func (g *guarded) Authenticate(_ context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	if !g.anyPassword && (g.noPassword || !slices.Contains(g.passwords[r.Name], r.Password)) {
		return nil, rpctypes.ErrGRPCAuthFailed
	}
	return &pb.AuthenticateResponse{Token: r.Name}, nil
}

// permit tells whether the user who asks may do this with the key.
func (g *guarded) permit(ctx context.Context, key []byte, write bool) error {
	sent, _ := metadata.FromIncomingContext(ctx)
	user := sent[rpctypes.TokenFieldNameGRPC][0]
	may := !write && strings.HasPrefix(string(key), readerPrefix) || user == editorName && strings.HasPrefix(string(key), editorPrefix)
	if may && !g.mayNothing || user == RootName || g.mayAll {
		return nil
	}
	return rpctypes.ErrGRPCPermissionDenied
}

func (g *guarded) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: &pb.ResponseHeader{}}, g.permit(ctx, r.Key, false)
}

func (g *guarded) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	return &pb.DeleteRangeResponse{Header: &pb.ResponseHeader{}}, g.permit(ctx, r.Key, true)
}

func (g *guarded) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	return &pb.TxnResponse{Header: &pb.ResponseHeader{}}, g.permit(ctx, r.Failure[0].GetRequestPut().Key, true)
}

func TestAClusterThatProtectsNothingIsFound(t *testing.T) {
	root := harness.Login{User: RootName, Password: "secret"}
	for name, c := range map[string]struct {
		defect func(*guarded)
		kind   verify.Kind
		text   string
	}{
		"sound":          {func(*guarded) {}, "", ""},
		"any password":   {func(g *guarded) { g.anyPassword = true }, verify.Unprotected, "accepts"},
		"lost passwords": {func(g *guarded) { g.noPassword = true }, verify.Changed, "had before the disaster"},
		"a former password": {func(g *guarded) {
			g.passwords[editorName] = append(g.passwords[editorName], formerLogin(editorName, root).Password)
		}, verify.Unprotected, "password before the last one"},
		"a deleted user": {func(g *guarded) {
			g.passwords[formerName] = []string{loginOf(formerName, root).Password}
		}, verify.Unprotected, "deleted user"},
		"no permission is checked": {func(g *guarded) { g.mayAll = true }, verify.Unprotected, "no role of it allows"},
		"no permission is known":   {func(g *guarded) { g.mayNothing = true }, verify.Denied, "its roles allow it"},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			server, guarded := grpc.NewServer(), &guarded{passwords: map[string][]string{root.User: {root.Password}}}
			for _, name := range []string{readerName, editorName} {
				guarded.passwords[name] = []string{loginOf(name, root).Password}
			}
			c.defect(guarded)
			pb.RegisterAuthServer(server, guarded)
			pb.RegisterKVServer(server, guarded)
			go func() { _ = server.Serve(listener) }() // ends with Stop
			defer server.Stop()
			asked := 0
			l := &logins{member: "m1", root: root, as: func(_ context.Context, login harness.Login) (*clientv3.Client, error) {
				if asked++; asked%2 == 1 {
					return nil, context.DeadlineExceeded // a busy machine
				}
				return harness.Dial("http://"+listener.Addr().String(), harness.Access{Login: login})
			}}
			if err := l.check(t.Context()); err != nil {
				t.Fatal(err)
			}
			if len(l.found) == 0 != (c.kind == "") {
				t.Fatalf("found %v", l.found)
			}
			for _, found := range l.found {
				if found.Kind != c.kind || found.Member != "m1" || !strings.Contains(found.Text, c.text) {
					t.Errorf("found %+v", found)
				}
			}
		})
	}
}
