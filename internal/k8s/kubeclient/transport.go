package kubeclient

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// New returns a client for the cluster. It uses HTTP/1.1, which Exec requires.
func New(cluster Cluster, user User) (*Client, error) {
	if user.AuthProvider != nil {
		return nil, fmt.Errorf("the kubeconfig uses the unsupported auth-provider %s; use an exec plugin instead", user.AuthProvider.Name)
	}
	var err error
	cluster.CertificateAuthorityData, err = dataOrFile(cluster.CertificateAuthorityData, cluster.CertificateAuthority)
	if err != nil {
		return nil, fmt.Errorf("read the cluster's CA certificate: %w", err)
	}
	config, err := cluster.tlsConfig()
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
		TLSClientConfig:     config,
		TLSHandshakeTimeout: 10 * time.Second,
		MaxIdleConnsPerHost: 25,
		IdleConnTimeout:     90 * time.Second,
	}
	if cluster.ProxyURL != "" {
		proxy, err := url.Parse(cluster.ProxyURL)
		if err != nil {
			return nil, fmt.Errorf("parse the kubeconfig's proxy-url: %w", err)
		}
		transport.Proxy = http.ProxyURL(proxy)
	}
	client := &Client{Server: strings.TrimSuffix(cluster.Server, "/"), http: &http.Client{Transport: transport}}
	if strings.HasPrefix(cluster.Server, "https://") { // never send credentials in plain text
		auth := &authTransport{User: user, cluster: cluster, next: transport}
		config.GetClientCertificate = auth.certificate
		client.http.Transport = auth
	}
	return client, nil
}

// dataOrFile returns data if it is not empty, and otherwise the file's contents. It returns no data if neither is set.
func dataOrFile(data []byte, file string) ([]byte, error) {
	if len(data) > 0 || file == "" {
		return data, nil
	}
	return os.ReadFile(file)
}

// tlsConfig returns the TLS configuration that verifies the server's certificate.
func (c Cluster) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{
		ServerName:         c.TLSServerName,
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: c.InsecureSkipTLSVerify, //nolint:gosec // set explicitly in the user's kubeconfig
	}
	if len(c.CertificateAuthorityData) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(c.CertificateAuthorityData) {
			return nil, errors.New("the cluster's CA data contains no PEM certificate")
		}
	}
	return config, nil
}
