package harness_test

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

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
