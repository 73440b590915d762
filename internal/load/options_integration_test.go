//go:build integration

package load

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestAllRequestOptionsAreCovered checks that a drill's clients use every method, request field and enum value of the KV, Watch and Lease
// services. It fails when a new etcd release adds one.
func TestAllRequestOptionsAreCovered(t *testing.T) {
	ctx := t.Context()
	seen := &requestLog{used: map[string]bool{}}
	m := seen.serve(t)
	recorder := NewRecorder(digestKey(), func() (ledger.Spill, error) { return os.CreateTemp(t.TempDir(), "recorder-") })
	l, err := Start(ctx, Options{
		Targets:   []Target{m},
		Ledger:    newMemLedger(),
		Keys:      3000,
		Seed:      5,
		DigestKey: digestKey(),
		Recorder:  recorder,
	})
	check(t, err)
	result := l.RunProbes(ctx, []Member{{m.Name(), m.Dial(t)}}, Leases(), Compaction())
	check(t, result.Err)
	check(t, l.AwaitFilled(ctx))
	_, err = l.Stop(ctx)
	check(t, err)
	newest := m.Revision(t)
	_, err = readBack(ctx, m.Dial(t), newest, newest-1)
	check(t, err)
	_, err = collect.ReadState(ctx, m.Dial(t), func(ledger.Lease) error { return nil })
	check(t, err)

	for _, name := range allRequestOptions() {
		if !seen.used[name] {
			t.Errorf("no request uses %s", name)
		}
	}
}

// requestLog records which methods were called and which request fields were set.
type requestLog struct {
	mu   sync.Mutex
	used map[string]bool
}

// serve starts an in-process etcd server that records its requests in r.
func (r *requestLog) serve(t *testing.T) *loadtest.Member {
	t.Helper()
	config := etcdtest.Config("m1", t.TempDir())
	config.GRPCAdditionalServerOptions = []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
			r.record(call.FullMethod, req)
			return handler(ctx, req)
		}),
		grpc.ChainStreamInterceptor(func(srv any, s grpc.ServerStream, call *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
			return handler(srv, &loggedStream{s, call.FullMethod, r})
		}),
	}
	return loadtest.MemberAt(etcdtest.ClientURL(etcdtest.Start(t, config)))
}

type loggedStream struct {
	grpc.ServerStream
	method string
	seen   *requestLog
}

func (s *loggedStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		s.seen.record(s.method, m)
	}
	return err
}

func (r *requestLog) record(method string, request any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.used[method] = true
	r.recordFields(request.(proto.Message).ProtoReflect())
}

// recordFields records the fields of m and of its nested messages that have non-default values.
func (r *requestLog) recordFields(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		r.used[string(f.FullName())] = true
		switch {
		case f.Enum() != nil && !f.IsList():
			r.used[string(f.Enum().Values().ByNumber(v.Enum()).FullName())] = true
		case f.Message() == nil:
		case f.IsList():
			for i := range v.List().Len() {
				r.recordFields(v.List().Get(i).Message())
			}
		default:
			r.recordFields(v.Message())
		}
		return true
	})
}

// allRequestOptions returns the names of all methods, request fields and enum values of the KV, Watch and Lease services.
func allRequestOptions() []string {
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
