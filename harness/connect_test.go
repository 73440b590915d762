package harness_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness"
)

// silentDialer connects to servers that never respond, and reports each address.
type silentDialer chan string

func (d silentDialer) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	select {
	case d <- address:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	client, server := net.Pipe()
	go io.Copy(io.Discard, server) //nolint:errcheck // it ends when the client closes the connection
	return client, nil
}

func TestDialerGetsUnresolvedNameAndLeavesSilentServer(t *testing.T) {
	t.Parallel()
	dialer := make(silentDialer)
	client, err := harness.Dial("http://etcd.invalid:2379", harness.Access{Dialer: dialer})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close() //nolint:errcheck // nothing was sent
	client.ActiveConnection().Connect()
	if address := <-dialer; address != "etcd.invalid:2379" {
		t.Errorf("the dialer got the address %s", address)
	}
	start := time.Now()
	<-dialer
	if waited := time.Since(start); waited > 4*time.Second { // the dialer's own allowance must not apply to the server
		t.Errorf("the client reconnected after %s", waited)
	}
}

// emptySite has no disks or nodes, which is enough to prepare a cluster.
type emptySite struct {
	harness.HostPlaces
	isRelayed bool
}

func (emptySite) NewDisk(context.Context, string) (d harness.Disk, _ error) { return d, nil }

func (emptySite) NewNode(context.Context, harness.NodeSpec) (n harness.Node, _ error) { return n, nil }

func (emptySite) Close(context.Context, bool) error { return nil }

func (s emptySite) IsRelayed() bool { return s.isRelayed }

func TestClientWaitsForASlowRelay(t *testing.T) {
	t.Parallel()
	for name, isRelayed := range map[string]bool{"relayed": true, "direct": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := NewWithT(t)
			site := emptySite{isRelayed: isRelayed}
			layout, err := harness.NewLayout(site, 1, "token")
			g.Expect(err).NotTo(HaveOccurred())
			cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout})
			g.Expect(err).NotTo(HaveOccurred())
			listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
			g.Expect(err).NotTo(HaveOccurred())
			defer listener.Close() //nolint:errcheck // nothing was sent
			client, err := harness.Dial("http://"+listener.Addr().String(), cluster.Access())
			g.Expect(err).NotTo(HaveOccurred())
			defer client.Close() //nolint:errcheck // nothing was sent
			client.ActiveConnection().Connect()
			conn, err := listener.Accept()
			g.Expect(err).NotTo(HaveOccurred())
			defer conn.Close() //nolint:errcheck // nothing was sent

			silence := map[bool]time.Duration{true: 2 * time.Second, false: 15 * time.Second}[isRelayed]
			g.Expect(conn.SetReadDeadline(time.Now().Add(silence))).To(Succeed())
			_, err = io.Copy(io.Discard, conn)
			g.Expect(errors.Is(err, os.ErrDeadlineExceeded)).To(Equal(isRelayed), "whether the client kept the connection")
		})
	}
}
