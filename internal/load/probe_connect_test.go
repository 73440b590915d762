package load

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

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
	proxy := tcpproxy.Start(listener, strings.TrimPrefix(m.URL(), "http://"))
	defer func() { check(t, proxy.Close()) }()
	proxy.SetDelay(tcpproxy.Delay{Min: 2 * time.Second, Max: 3 * time.Second}) // longer than a connection attempt
	client, err := harness.DialContext(ctx, "http://"+listener.Addr().String(), harness.Access{})
	check(t, err)
	defer func() { _ = client.Close() }()
	defer time.AfterFunc(1500*time.Millisecond, func() { proxy.SetDelay(tcpproxy.Delay{}) }).Stop()

	result := l.RunProbes(ctx, []Member{{m.Name(), client}}, Probe{name: "grant", run: func(ctx context.Context, p *prober) error {
		_, err := p.grant(ctx, 1, 60) // unlike a put, a grant does not wait for the connection
		return err
	}})
	_, err = l.Stop(ctx)
	check(t, err)
	check(t, result.Err)
}
