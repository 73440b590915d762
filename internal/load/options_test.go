package load

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestNoOptionOfARequestIsForgotten finds every field of the requests for keys, watches and leases that the clients of a drill never set,
// every named value that they never choose, and every method that they never call. A new release of etcd can have new ones.
func TestNoOptionOfARequestIsForgotten(t *testing.T) {
	ctx := t.Context()
	seen := &requests{used: map[string]bool{}}
	m := seen.serve(t)
	told := NewRecorder(digestKey(), func() (ledger.Spill, error) { return os.CreateTemp(t.TempDir(), "told-") })
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: newBook(), Keys: 3000, Seed: 5, DigestKey: digestKey(), Recorder: told})
	check(t, err)
	used := l.Use(ctx, m.Dial(t), m.Name(), Leases(), Compaction())
	check(t, used.Undone)
	check(t, l.AwaitFilled(ctx))
	_, err = l.Stop(ctx)
	check(t, err)
	newest := m.Revision(t)
	_, err = readBack(ctx, m.Dial(t), newest, newest-1)
	check(t, err)
	_, err = collect.ReadState(ctx, m.Dial(t), func(ledger.Lease) error { return nil })
	check(t, err)

	for _, name := range options() {
		if !seen.used[name] {
			t.Errorf("no request uses %s", name)
		}
	}
}

// requests notes which methods were called, and which fields their requests had.
type requests struct {
	mu   sync.Mutex
	used map[string]bool
}

// serve starts an etcd in this process that notes its requests.
func (r *requests) serve(t *testing.T) *loadtest.Member {
	t.Helper()
	config := embed.NewConfig()
	config.Dir, config.LogLevel, config.LogOutputs, config.UnsafeNoFsync = t.TempDir(), "fatal", []string{"stderr"}, true
	anyPort, advertised := url.URL{Scheme: "http", Host: "127.0.0.1:0"}, url.URL{Scheme: "http", Host: "127.0.0.1:1"}
	config.ListenClientUrls, config.ListenPeerUrls = []url.URL{anyPort}, []url.URL{anyPort}
	config.AdvertiseClientUrls, config.AdvertisePeerUrls = []url.URL{advertised}, []url.URL{advertised}
	config.InitialCluster = config.InitialClusterFromName(config.Name)
	config.GRPCAdditionalServerOptions = []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
			r.note(call.FullMethod, req)
			return handler(ctx, req)
		}),
		grpc.ChainStreamInterceptor(func(srv any, s grpc.ServerStream, call *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
			return handler(srv, &notedStream{s, call.FullMethod, r})
		}),
	}
	etcd, err := embed.StartEtcd(config)
	check(t, err)
	t.Cleanup(etcd.Close)
	<-etcd.Server.ReadyNotify()
	return loadtest.MemberAt("http://" + etcd.Clients[0].Addr().String())
}

type notedStream struct {
	grpc.ServerStream
	method string
	seen   *requests
}

func (s *notedStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		s.seen.note(s.method, m)
	}
	return err
}

func (r *requests) note(method string, request any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.used[method] = true
	r.look(request.(proto.Message).ProtoReflect())
}

// look notes the fields that have a value other than their default, also those of messages inside.
func (r *requests) look(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		r.used[string(f.FullName())] = true
		switch {
		case f.Enum() != nil && !f.IsList():
			r.used[string(f.Enum().Values().ByNumber(v.Enum()).FullName())] = true
		case f.Message() == nil:
		case f.IsList():
			for i := range v.List().Len() {
				r.look(v.List().Get(i).Message())
			}
		default:
			r.look(v.Message())
		}
		return true
	})
}

// options returns the names of all methods, fields and values that requests for keys, watches and leases can have.
func options() []string {
	var names []string
	var fields func(protoreflect.MessageDescriptor)
	fields = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if slices.Contains(names, string(f.FullName())) {
				continue
			}
			names = append(names, string(f.FullName()))
			if f.Message() != nil {
				fields(f.Message())
			}
			if f.Enum() != nil && !f.IsList() {
				for n := 1; n < f.Enum().Values().Len(); n++ { // the first one is the default
					names = append(names, string(f.Enum().Values().Get(n).FullName()))
				}
			}
		}
	}
	for _, service := range []protoreflect.Name{"KV", "Watch", "Lease"} {
		methods := pb.File_rpc_proto.Services().ByName(service).Methods()
		for i := range methods.Len() {
			names = append(names, fmt.Sprintf("/etcdserverpb.%s/%s", service, methods.Get(i).Name()))
			fields(methods.Get(i).Input())
		}
	}
	return names
}
