package kubeclient

import (
	"fmt"
	"net/http"
	"strings"

	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
)

// NewLocal returns a client for an API server that this process has started. authority is the PEM-encoded CA certificate.
//
// Unlike kubectl, the client ignores Retry-After, because the time until such a server responds is part of a drill's result.
func NewLocal(server, token string, authority []byte) (*Client, error) {
	return newClient(&rest.Config{Host: server, BearerToken: token, CAData: authority}, retryBriefly)
}

func newClient(config *rest.Config, retry retryPolicy) (*Client, error) {
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("parse the API server's address: %w", err)
	}
	config.UserAgent = "etcd-drill"
	config.NextProtos = []string{"http/1.1"} // required by Exec
	client := &Client{Server: strings.TrimSuffix(server.String(), "/"), retry: retry, credentials: newCredentials(config)}
	if err := client.configureTransports(config); err != nil {
		return nil, fmt.Errorf("configure the connection to %s: %w", client.Server, err)
	}
	return client, nil
}

func (c *Client) configureTransports(config *rest.Config) error {
	requests, err := rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	upgrades, err := upgradeTransport(config)
	if err != nil {
		return err
	}
	login, err := rest.HTTPWrappersForConfig(config, noNetwork{})
	if err != nil {
		return err
	}
	c.requests = &http.Client{Transport: c.credentials.cancelable(requests.Transport)}
	c.upgrades = &http.Client{Transport: c.credentials.cancelable(upgrades)}
	c.login = c.credentials.cancelable(login)
	return nil
}

// upgradeTransport returns the transport for Exec. It is separate, as in kubectl, because client-go closes all connections of its own
// transport when a client certificate is renewed, which would cut the streams to running pods.
func upgradeTransport(config *rest.Config) (http.RoundTripper, error) {
	tlsConfig, err := rest.TLSConfigFor(config)
	if err != nil {
		return nil, err
	}
	// Without keep-alives, no idle connection outlives the certificate that it was opened with.
	transport := &http.Transport{TLSClientConfig: tlsConfig, Proxy: config.Proxy, DisableKeepAlives: true}
	return rest.HTTPWrappersForConfig(config, utilnet.SetOldTransportDefaults(transport))
}

// noNetwork is an http.RoundTripper that accepts every request without sending it.
type noNetwork struct{}

func (noNetwork) RoundTrip(request *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusNoContent, Body: http.NoBody, Request: request}, nil
}
