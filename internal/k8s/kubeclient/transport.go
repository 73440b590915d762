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

// New returns a client for this cluster. It speaks HTTP/1.1, because Exec needs that.
func New(cluster Cluster, user User) (*Client, error) {
	if user.AuthProvider != nil {
		return nil, fmt.Errorf("the kubeconfig has an auth-provider, %s; Kubernetes has replaced it by exec plugins", user.AuthProvider.Name)
	}
	var err error
	cluster.CertificateAuthorityData, err = content(cluster.CertificateAuthorityData, cluster.CertificateAuthority)
	if err != nil {
		return nil, fmt.Errorf("read certificate authority of the cluster: %w", err)
	}
	trust, err := cluster.trust()
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
		TLSClientConfig: trust, TLSHandshakeTimeout: 10 * time.Second, MaxIdleConnsPerHost: 25, IdleConnTimeout: 90 * time.Second,
	}
	if cluster.ProxyURL != "" {
		proxy, err := url.Parse(cluster.ProxyURL)
		if err != nil {
			return nil, fmt.Errorf("read proxy-url of the kubeconfig: %w", err)
		}
		transport.Proxy = http.ProxyURL(proxy)
	}
	client := &Client{Server: strings.TrimSuffix(cluster.Server, "/"), http: &http.Client{Transport: transport}}
	if strings.HasPrefix(cluster.Server, "https://") { // anybody could read them otherwise
		identity := &identity{User: user, cluster: cluster, next: transport}
		trust.GetClientCertificate = identity.certificate
		client.http.Transport = identity
	}
	return client, nil
}

// content returns the data, or else that of the file; nil without both.
func content(data []byte, file string) ([]byte, error) {
	if len(data) > 0 || file == "" {
		return data, nil
	}
	return os.ReadFile(file)
}

// trust says which certificates of a server are accepted.
func (c Cluster) trust() (*tls.Config, error) {
	config := &tls.Config{
		ServerName: c.TLSServerName, MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: c.InsecureSkipTLSVerify, //nolint:gosec // the user has asked for it
	}
	if len(c.CertificateAuthorityData) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(c.CertificateAuthorityData) {
			return nil, errors.New("the certificate authority of the cluster is no certificate in PEM")
		}
	}
	return config, nil
}
