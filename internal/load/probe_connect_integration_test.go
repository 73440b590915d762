//go:build integration

package load

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

func TestProbesSurviveAFailedConnectionAttempt(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: newMemLedger(), Keys: 1, Workers: 1, DigestKey: digestKey()})
	check(t, err)
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	check(t, err)
	const failures = 5
	var attempts atomic.Int64
	proxy := tcpproxy.StartFiltered(listener, strings.TrimPrefix(m.URL(), "http://"), func(ctx context.Context, c net.Conn) tcpproxy.Gate {
		if attempts.Add(1) > failures {
			return tcpproxy.PassAll(ctx, c)
		}
		return func(context.Context, tcpproxy.Direction) error { return errors.New("rejected") }
	})
	defer func() { check(t, proxy.Close()) }()
	client, err := harness.DialContext(ctx, "http://"+listener.Addr().String(), harness.Access{})
	check(t, err)
	defer func() { _ = client.Close() }()

	result := l.RunProbes(ctx, []Member{{m.Name(), client}}, Probe{name: "grant", run: func(ctx context.Context, p *prober) error {
		if got := attempts.Load(); got <= failures {
			t.Errorf("the probe started after %d connection attempts, want %d failed attempts and a successful one", got, failures)
		}
		_, err := p.grant(ctx, 1, 60) // unlike a put, a grant does not wait for the connection
		return err
	}})
	_, err = l.Stop(ctx)
	check(t, err)
	check(t, result.Err)
	if len(result.Completed) != 1 {
		t.Errorf("got the completed probes %v, want grant", result.Completed)
	}
}
