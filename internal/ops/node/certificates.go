package node

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Certificates lists the PEM files for a TLS connection. Any of them may be empty.
type Certificates struct {
	CA   string
	Cert string
	Key  string
}

// Config loads the files. It returns nil if there are none.
func (c Certificates) Config() (*tls.Config, error) {
	if c == (Certificates{}) {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		text, err := bounded.ReadFile(c.CA, bounded.Text)
		if err != nil {
			return nil, fmt.Errorf("read etcd's CA certificate: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("read etcd's CA certificate: %s contains no PEM-encoded certificate", shell.Path(c.CA))
		}
	}
	if c.Cert != "" || c.Key != "" {
		pair, err := tls.LoadX509KeyPair(c.Cert, c.Key)
		if err != nil {
			return nil, fmt.Errorf("load certificate %s: %w", shell.Path(c.Cert), err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// clientCertificates selects a certificate with which to connect to the client URLs. etcd's flags specify none for this purpose, so it uses
// the first one that etcd would accept: kubeadm's health check certificate, the server certificate or the peer certificate.
func (s settings) clientCertificates() Certificates {
	server := s.certificates("")
	if server.CA == "" {
		return server
	}
	healthCheck := filepath.Join(filepath.Dir(server.CA), "healthcheck-client")
	for _, candidate := range []Certificates{{Cert: healthCheck + ".crt", Key: healthCheck + ".key"}, server, s.certificates(peerPrefix)} {
		candidate.CA = server.CA
		if candidate.authenticatesClient() {
			return candidate
		}
	}
	return server // loading or using it reports the problem
}

// authenticatesClient reports whether a server that trusts the CA accepts the certificate from a client.
func (c Certificates) authenticatesClient() bool {
	config, err := c.Config()
	if err != nil || len(config.Certificates) == 0 {
		return false
	}
	chain, err := x509.ParseCertificates(slices.Concat(config.Certificates[0].Certificate...))
	if err != nil {
		return false
	}
	options := x509.VerifyOptions{
		Roots:         config.RootCAs,
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, intermediate := range chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	_, err = chain[0].Verify(options)
	return err == nil
}
