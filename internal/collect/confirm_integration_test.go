//go:build integration

package collect

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestConfirm(t *testing.T) {
	member := loadtest.StartMember(t)
	timeout := context.DeadlineExceeded
	for name, c := range map[string]struct {
		results []error // of the step
		want    error
	}{
		"slow once":                  {results: []error{timeout, nil}},
		"never succeeds":             {results: []error{timeout, timeout}, want: await.ErrConfirmed},
		"etcd reports the timeouts":  {results: []error{rpctypes.ErrTimeout, rpctypes.ErrNoLeader}, want: await.ErrConfirmed},
		"applied after the timeout":  {results: []error{timeout, rpctypes.ErrPeerURLExist}, want: ErrStalled},
		"a duplicate from the start": {results: []error{rpctypes.ErrPeerURLExist}, want: rpctypes.ErrPeerURLExist},
		"the runtime timed out":      {results: []error{errors.Join(harness.ErrRuntime, timeout)}, want: harness.ErrRuntime},
	} {
		calls := 0
		err := Confirm(t.Context(), attach(member), time.Hour, func(context.Context) error {
			calls++
			return c.results[calls-1]
		})
		if !errors.Is(err, c.want) || errors.Is(err, await.ErrConfirmed) != errors.Is(c.want, await.ErrConfirmed) || calls != len(c.results) {
			t.Errorf("%s: got %v after %d calls, want %v after %d", name, err, calls, c.want, len(c.results))
		}
	}
	if revision := member.Revision(t); revision != 1 {
		t.Errorf("got revision %d after the control writes, want 1", revision)
	}
	member.Kill(t)
	err := Confirm(t.Context(), attach(member), 50*time.Millisecond, func(context.Context) error { return timeout })
	if !errors.Is(err, await.ErrUnconfirmed) {
		t.Errorf("without a running member: got %v, want %v", err, await.ErrUnconfirmed)
	}
}
