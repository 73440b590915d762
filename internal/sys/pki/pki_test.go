package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
	"time"
)

func must[T any](t *testing.T, value T, err error) T {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func newAuthority(t *testing.T) *Authority {
	t.Helper()
	a, err := NewAuthority("a run")
	return must(t, a, err)
}

// handshake performs a mutual TLS handshake and returns the error on each side.
func handshake(t *testing.T, serverTLS *tls.Config, clientTLS *tls.Config) (server, client error) {
	t.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", serverTLS)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close() //nolint:errcheck // test cleanup
	served := make(chan error, 1)
	go func() {
		conn, err := listener.Accept()
		if err == nil {
			err = errors.Join(conn.(*tls.Conn).Handshake(), conn.Close())
		}
		served <- err
	}()
	conn, client := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", listener.Addr().String(), clientTLS)
	if client == nil {
		_ = conn.Close()
	}
	return <-served, client
}

func serverConfig(t *testing.T, ca *Authority, pair Pair) *tls.Config {
	t.Helper()
	cert, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca.Certificate()) {
		t.Fatal("the CA certificate is not valid PEM")
	}
	return &tls.Config{
		Certificates: []tls.Certificate{must(t, cert, err)},
		ClientCAs:    roots,
		ClientAuth:   tls.RequireAndVerifyClientCert,
		MinVersion:   tls.VersionTLS12,
		MaxVersion:   tls.VersionTLS12, // a TLS 1.3 client does not wait for the server to accept its certificate
	}
}

// errAny is the expectation that a handshake fails, with an error of any type.
var errAny = errors.New("any error")

// checkHandshakeError checks one side's result of a handshake. want is nil for success, errAny, or a target for errors.As.
func checkHandshakeError(t *testing.T, side string, got error, want any) {
	t.Helper()
	switch want {
	case nil:
		if got != nil {
			t.Errorf("%s: got %v, want no error", side, got)
		}
	case errAny:
		if got == nil {
			t.Errorf("%s: got no error, want one", side)
		}
	default:
		if !errors.As(got, want) {
			t.Errorf("%s: got %v, want a %T", side, got, want)
		}
	}
}

func TestMutualTLS(t *testing.T) {
	ours := newAuthority(t)
	theirs := newAuthority(t)
	member := func(a *Authority, hosts ...string) Pair {
		pair, err := a.Member("m1", hosts...)
		return must(t, pair, err)
	}
	client := func(a *Authority) Pair {
		pair, err := a.Client("root")
		return must(t, pair, err)
	}
	m1 := member(ours, "m1", "127.0.0.1")
	var unknown x509.UnknownAuthorityError
	var misnamed x509.HostnameError
	for _, c := range []struct {
		name       string
		serverPair Pair
		clientPair Pair
		serverCA   *Authority // trusted by the server
		clientCA   *Authority // trusted by the client
		host       string
		wantServer any // see checkHandshakeError
		wantClient any
	}{
		{"matching name", m1, client(ours), ours, ours, "m1", nil, nil},
		{"matching address", m1, client(ours), ours, ours, "127.0.0.1", nil, nil},
		{"a peer", m1, member(ours, "m2"), ours, ours, "m1", nil, nil},
		{"wrong name", m1, client(ours), ours, ours, "m2", errAny, &misnamed},
		{"wrong address", m1, client(ours), ours, ours, "127.0.0.2", errAny, &misnamed},
		{"server from a different run", member(theirs, "m1"), client(ours), ours, ours, "m1", errAny, &unknown},
		{"client from a different run", m1, client(theirs), ours, ours, "m1", &unknown, errAny},
		{"client certificate on the server", client(ours), client(ours), ours, ours, "root", errAny, errAny},
	} {
		t.Run(c.name, func(t *testing.T) {
			clientTLS, err := c.clientCA.ClientConfig(c.clientPair)
			must(t, clientTLS, err)
			clientTLS.ServerName = c.host
			server, client := handshake(t, serverConfig(t, c.serverCA, c.serverPair), clientTLS)
			checkHandshakeError(t, "server", server, c.wantServer)
			checkHandshakeError(t, "client", client, c.wantClient)
		})
	}
}

// etcd takes the user name from the certificate, and checks the client's address against any hosts that it lists.
func TestClientCertificateHasUserAndNoHost(t *testing.T) {
	a := newAuthority(t)
	pair, err := a.Client("root")
	cert, err := tls.X509KeyPair(must(t, pair, err).Certificate, pair.Key)
	leaf := must(t, cert, err).Leaf
	if leaf.Subject.CommonName != "root" || len(leaf.DNSNames)+len(leaf.IPAddresses) > 0 {
		t.Errorf("got common name %q and hosts %v %v, want root and no hosts", leaf.Subject.CommonName, leaf.DNSNames, leaf.IPAddresses)
	}
	if _, err := a.Member("m1"); err == nil || !strings.Contains(err.Error(), "m1") {
		t.Errorf("member without hosts: got %v, want an error that includes the name", err)
	}
}

func TestCertificateValidityPeriod(t *testing.T) {
	a := newAuthority(t)
	pair, err := a.Client("someone")
	cert, err := tls.X509KeyPair(must(t, pair, err).Certificate, pair.Key)
	leaf := must(t, cert, err).Leaf
	now := time.Now()
	backdated := leaf.NotBefore.Before(now.Add(-time.Minute))
	remaining := leaf.NotAfter.Sub(now)
	if !backdated || remaining < 24*time.Hour || remaining > 31*24*time.Hour {
		t.Errorf("got validity from %s to %s, want a backdated start and 1 to 31 days", leaf.NotBefore, leaf.NotAfter)
	}
	if _, err := a.ClientConfig(Pair{Certificate: pair.Certificate, Key: []byte("no key")}); err == nil {
		t.Error("ClientConfig accepted an invalid key")
	}
}
