package userscript

import "testing"

func TestAClosedConnectionIsNoTLSError(t *testing.T) {
	const rejected = `{"level":"warn","msg":"rejected connection on client endpoint","error":`
	for line, want := range map[string]bool{
		rejected + `"EOF"}`: false,
		rejected + `"read tcp 127.0.0.1:1->127.0.0.1:2: read: connection reset by peer"}`: false,
		rejected + `"tls: first record does not look like a TLS handshake"}`:              true,
		rejected + `"remote error: tls: unknown certificate authority"}`:                  true,
	} {
		if got := TLSErrors([]byte(line)) != nil; got != want {
			t.Errorf("%s: got %t, want %t", line, got, want)
		}
	}
}
