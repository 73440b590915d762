package docker

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"regexp"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// inspectNetwork is the engine's NetworkInspect, with repaired gateways.
func (r *Runtime) inspectNetwork(ctx context.Context, id string) (network.Inspect, error) {
	reader, err := r.networkReader()
	if err != nil {
		return network.Inspect{}, err
	}
	found, err := reader.NetworkInspect(ctx, id, client.NetworkInspectOptions{})
	return found.Network, err
}

// listNetworks is the engine's NetworkList, with repaired gateways.
func (r *Runtime) listNetworks(ctx context.Context, filters client.Filters) ([]network.Summary, error) {
	reader, err := r.networkReader()
	if err != nil {
		return nil, err
	}
	found, err := reader.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	return found.Items, err
}

// networkReader returns a client that keeps no connection open. It is separate because the engine's client lets no hook change a response,
// and needs its own transport for TLS and for attaching to containers.
func (r *Runtime) networkReader() (*client.Client, error) {
	return client.New(client.WithHost(r.engine.DaemonHost()), client.WithAPIVersion(r.engine.ClientVersion()),
		client.WithHTTPClient(&http.Client{Transport: gatewayRepair{base: transportTo(r.engine)}}))
}

// gatewayRepair repairs invalid gateway addresses in responses, which the client would fail to decode. Docker 27.0 to 28.0.0 append the
// prefix length to an IPv6 gateway (github.com/moby/moby/pull/49520), and Podman with CNI reports a missing gateway as "<nil>".
type gatewayRepair struct{ base http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g gatewayRepair) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := g.base.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	text, err := bounded.ReadAll(response.Body, bounded.Record)
	if err != nil {
		return nil, err
	}
	text = invalidGateway.ReplaceAll(text, []byte(`"Gateway":"${address}"`))
	response.Body = io.NopCloser(bytes.NewReader(text))
	response.ContentLength = int64(len(text))
	return response, nil
}

// invalidGateway matches a Gateway field whose value is "<nil>", with or without JSON escapes, or an address with a prefix length, such as
// "fd00::1/64". The address group is empty for "<nil>".
var invalidGateway = regexp.MustCompile(`"Gateway": *"(?:(?:<|\\u003c)nil(?:>|\\u003e)|(?P<address>[0-9a-fA-F:.]+)/[0-9]+)"`)
