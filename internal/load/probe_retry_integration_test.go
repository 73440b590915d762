//go:build integration

package load

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// delivery is the outcome of a request that fails.
type delivery int

const (
	dropped     delivery = iota
	applied              // before the error is returned
	appliedLate          // immediately before the next request of the same method
)

// failingMethod makes the first requests of one gRPC method fail.
type failingMethod struct {
	method   string
	failures int
	err      error
	delivery delivery

	calls   atomic.Int64
	pending func() error // the request that is applied late
}

// dial returns a client for the member whose requests pass through f.
func (f *failingMethod) dial(t *testing.T, m *loadtest.Member) *clientv3.Client {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{
		Endpoints:       []string{m.URL()},
		MaxUnaryRetries: 1, // as in harness.Dial
		Logger:          zap.NewNop(),
		DialOptions:     []grpc.DialOption{grpc.WithChainUnaryInterceptor(f.intercept)},
	})
	check(t, err)
	t.Cleanup(func() { check(t, client.Close()) })
	return client
}

// intercept is a grpc.UnaryClientInterceptor.
func (f *failingMethod) intercept(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	if method != f.method {
		return invoke(ctx, method, req, reply, conn, opts...)
	}
	if send := f.pending; send != nil {
		f.pending = nil
		if err := send(); err != nil {
			return err
		}
	}
	if int(f.calls.Add(1)) > f.failures {
		return invoke(ctx, method, req, reply, conn, opts...)
	}
	unread := proto.Clone(reply.(proto.Message))
	send := func() error { return invoke(context.WithoutCancel(ctx), method, req, unread, conn, opts...) }
	switch f.delivery {
	case applied:
		if err := send(); err != nil {
			return err
		}
	case appliedLate:
		f.pending = send
	case dropped:
	}
	return f.err
}

func TestProbesOutlastElectionsAndTimeouts(t *testing.T) {
	const put = pb.KV_Put_FullMethodName
	const compact = pb.KV_Compact_FullMethodName
	timeout := rpctypes.ErrGRPCTimeout
	for name, tc := range map[string]struct {
		probe   Probe
		failing *failingMethod
		want    error
	}{
		"a compaction is applied but times out": {
			probe:   Compaction(),
			failing: &failingMethod{method: compact, failures: 1, err: timeout, delivery: applied},
		},
		"a compaction is lost in two elections": {
			probe:   Compaction(),
			failing: &failingMethod{method: compact, failures: 2, err: rpctypes.ErrGRPCTimeoutDueToLeaderFail},
		},
		"a compaction never completes": {
			probe:   Compaction(),
			failing: &failingMethod{method: compact, failures: requestAttempts, err: timeout},
			want:    rpctypes.ErrTimeout,
		},
		"a put of a watched key is applied late": {
			probe:   Probe{name: "slow watches", run: probeSlowWatches},
			failing: &failingMethod{method: put, failures: 1, err: timeout, delivery: appliedLate},
		},
		"a grant is applied but times out": {
			probe:   Leases(),
			failing: &failingMethod{method: pb.Lease_LeaseGrant_FullMethodName, failures: 1, err: timeout, delivery: applied},
		},
		"a revocation is applied late": {
			probe:   HeldLeases(),
			failing: &failingMethod{method: pb.Lease_LeaseRevoke_FullMethodName, failures: 1, err: timeout, delivery: appliedLate},
		},
		"a read is interrupted by an election": {
			probe:   Compaction(),
			failing: &failingMethod{method: pb.KV_Range_FullMethodName, failures: probeAttempts, err: rpctypes.ErrGRPCLeaderChanged},
		},
		"every put times out": {
			probe:   Compaction(),
			failing: &failingMethod{method: put, failures: probeAttempts, err: timeout},
			want:    rpctypes.ErrTimeout,
		},
		"a put fails permanently": {
			probe:   Compaction(),
			failing: &failingMethod{method: put, failures: 1, err: rpctypes.ErrGRPCNoSpace},
			want:    rpctypes.ErrNoSpace,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := loadtest.StartMember(t)
			client := tc.failing.dial(t, m)
			workload := idleLoad(m)
			workload.Hold(t.Context())()

			result := workload.RunProbes(t.Context(), []Member{{m.Name(), client}}, tc.probe)
			if !errors.Is(result.Err, tc.want) {
				t.Errorf("got error %v, want %v", result.Err, tc.want)
			}
			if violations := append(result.Violations, workload.options.Observer.seen.Violations...); len(violations) > 0 {
				t.Errorf("got violations %+v, want none", violations)
			}
			if tc.failing.calls.Load() == 0 {
				t.Errorf("the probe sent no %s request", tc.failing.method)
			}
		})
	}
}

func TestProbeIsNotRestartedOnDeadMember(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	workload := &Load{options: Options{Ledger: newMemLedger()}.withDefaults(), recorder: NewRecorder(digestKey(), nil)}
	attempts := 0
	crash := Probe{name: "crash", run: func(context.Context, *prober) error {
		if attempts++; attempts == 1 {
			m.Kill(t)
		}
		return errUnreachable
	}}
	result := workload.RunProbes(t.Context(), []Member{{m.Name(), m.Dial(t)}}, crash)
	if !errors.Is(result.Err, errUnreachable) || attempts != 1 {
		t.Errorf("got error %v after %d attempts, want %v after 1 attempt", result.Err, attempts, errUnreachable)
	}
}
