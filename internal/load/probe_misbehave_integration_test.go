//go:build integration

package load

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// idleLoad returns a Load that has no workers and can run probes.
func idleLoad(m *loadtest.Member) *Load {
	options := Options{Ledger: newMemLedger(), Targets: []Target{m}, DigestKey: digestKey()}.withDefaults()
	return &Load{options: options, roster: newRoster(options.Targets), recorder: NewRecorder(digestKey(), nil)}
}

func TestTimeoutDoesNotHideAnAcceptedRequest(t *testing.T) {
	t.Parallel()
	workload := idleLoad(loadtest.StartMember(t))
	attempts := 0
	request := testRequest{"a request", rpctypes.ErrPermissionDenied, func(context.Context, *grpc.ClientConn) error {
		if attempts++; attempts == 1 {
			return rpctypes.ErrGRPCTimeout
		}
		return nil
	}}
	check(t, workload.tryOnAllMembers(t.Context(), []testRequest{request}))
	checkKinds(t, workload.options.Observer, verdict.Unprotected)
}

// Only the probe's own client can log in, so the requests of its other clients test nothing.
func TestProbeIsIncompleteWithoutConclusiveResponses(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	root := enableAuth(t, m.Dial(t))
	client, err := harness.Dial(m.URL(), harness.Access{Login: root})
	check(t, err)
	t.Cleanup(func() { check(t, client.Close()) })

	misbehavior := Misbehavior{DefaultLimits: true}
	for _, probe := range append(misbehavior.ProbesWhileIdle(), Probe{name: "slow watches", run: probeSlowWatches}) {
		t.Run(probe.name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			if result := idleLoad(m).RunProbes(ctx, []Member{{m.Name(), client}}, probe); result.Err == nil || len(result.Completed) > 0 {
				t.Errorf("got %+v, want an incomplete probe", result)
			}
		})
	}
	t.Run("permissions", func(t *testing.T) {
		workload := idleLoad(m)
		workload.options.Access.Login = root
		probe := Probe{name: "misuse", run: Misbehavior{Limited: LimitedUser(root)}.probeLeaseMisuse} // this user does not exist
		if result := workload.RunProbes(t.Context(), []Member{{m.Name(), client}}, probe); !errors.Is(result.Err, rpctypes.ErrAuthFailed) {
			t.Errorf("got %+v, want %v", result, rpctypes.ErrAuthFailed)
		}
	})
}
