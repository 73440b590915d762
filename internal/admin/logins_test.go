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

// fakeAuthServer is a server with the users that MakeUsers creates. Each boolean field enables a defect.
type fakeAuthServer struct {
	pb.UnimplementedAuthServer
	pb.UnimplementedKVServer
	passwords map[string][]string

	anyPassword     bool
	rejectPasswords bool
	allowAll        bool
	denyAll         bool
}

func (g *fakeAuthServer) Authenticate(_ context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	if !g.anyPassword && (g.rejectPasswords || !slices.Contains(g.passwords[r.Name], r.Password)) {
		return nil, rpctypes.ErrGRPCAuthFailed
	}
	return &pb.AuthenticateResponse{Token: r.Name}, nil
}

// authorize returns an error unless the calling user may read or write the key.
func (g *fakeAuthServer) authorize(ctx context.Context, key []byte, write bool) error {
	md, _ := metadata.FromIncomingContext(ctx)
	user := md[rpctypes.TokenFieldNameGRPC][0]
	allowed := !write && strings.HasPrefix(string(key), readerPrefix) || user == editorName && strings.HasPrefix(string(key), editorPrefix)
	if allowed && !g.denyAll || user == RootName || g.allowAll {
		return nil
	}
	return rpctypes.ErrGRPCPermissionDenied
}

func (g *fakeAuthServer) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: &pb.ResponseHeader{}}, g.authorize(ctx, r.Key, false)
}

func (g *fakeAuthServer) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	return &pb.DeleteRangeResponse{Header: &pb.ResponseHeader{}}, g.authorize(ctx, r.Key, true)
}

func (g *fakeAuthServer) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	return &pb.TxnResponse{Header: &pb.ResponseHeader{}}, g.authorize(ctx, r.Failure[0].GetRequestPut().Key, true)
}

func TestLoginCheckerDetectsDefects(t *testing.T) {
	root := harness.Login{User: RootName, Password: "secret"}
	for name, c := range map[string]struct {
		defect func(*fakeAuthServer)
		kind   verify.Kind
		text   string
	}{
		"no defect":      {func(*fakeAuthServer) {}, "", ""},
		"any password":   {func(g *fakeAuthServer) { g.anyPassword = true }, verify.Unprotected, "accepts"},
		"lost passwords": {func(g *fakeAuthServer) { g.rejectPasswords = true }, verify.Changed, "had before the disaster"},
		"previous password": {func(g *fakeAuthServer) {
			g.passwords[editorName] = append(g.passwords[editorName], previousLogin(editorName, root).Password)
		}, verify.Unprotected, "previous password"},
		"a deleted user": {func(g *fakeAuthServer) {
			g.passwords[deletedName] = []string{loginOf(deletedName, root).Password}
		}, verify.Unprotected, "deleted user"},
		"permissions not enforced": {func(g *fakeAuthServer) { g.allowAll = true }, verify.Unprotected, "none of the user's roles"},
		"lost permissions":         {func(g *fakeAuthServer) { g.denyAll = true }, verify.Denied, "roles allow it"},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			server := grpc.NewServer()
			fake := &fakeAuthServer{passwords: map[string][]string{root.User: {root.Password}}}
			for _, name := range []string{readerName, editorName} {
				fake.passwords[name] = []string{loginOf(name, root).Password}
			}
			c.defect(fake)
			pb.RegisterAuthServer(server, fake)
			pb.RegisterKVServer(server, fake)
			go func() { _ = server.Serve(listener) }() // returns after Stop
			defer server.Stop()
			attempts := 0
			l := &loginChecker{member: "m1", root: root, dial: func(_ context.Context, login harness.Login) (*clientv3.Client, error) {
				attempts++
				if attempts%2 == 1 {
					return nil, context.DeadlineExceeded // every other login times out, as on a busy machine
				}
				return harness.Dial("http://"+listener.Addr().String(), harness.Access{Login: login})
			}}
			if err := l.check(t.Context()); err != nil {
				t.Fatal(err)
			}
			if (len(l.violations) == 0) != (c.kind == "") {
				t.Fatalf("got violations %v, want kind %q", l.violations, c.kind)
			}
			for _, found := range l.violations {
				if found.Kind != c.kind || found.Member != "m1" || !strings.Contains(found.Text, c.text) {
					t.Errorf("got %+v, want kind %q on m1 with text containing %q", found, c.kind, c.text)
				}
			}
		})
	}
}
