// Package dialing opens connections either directly or through a Dialer that the caller has chosen.
package dialing

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// Dialer opens connections, and resolves their host names itself. A nil Dialer stands for this machine's network and resolver.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// TCP connects to an address of the form HOST:PORT.
func TCP(ctx context.Context, dialer Dialer, address string) (net.Conn, error) {
	if dialer == nil {
		dialer = new(net.Dialer)
	}
	return dialer.DialContext(ctx, "tcp", address)
}

// HTTPClient returns a client that contacts only the URL of each request. It uses no proxy, follows no redirect and keeps no connection.
// config may be nil.
func HTTPClient(dialer Dialer, config *tls.Config) *http.Client {
	transport := &http.Transport{TLSClientConfig: config.Clone(), DisableKeepAlives: true}
	if dialer != nil {
		transport.DialContext = dialer.DialContext
	}
	return &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
