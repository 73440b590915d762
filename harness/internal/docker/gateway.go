package docker

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// inspectNetwork is the engine's NetworkInspect, with repaired gateways.
func (r *Runtime) inspectNetwork(ctx context.Context, id string) (network.Inspect, error) {
	return readNetworks[network.Inspect](ctx, r.engine, "/networks/"+id, nil)
}

// listNetworks is the engine's NetworkList, with repaired gateways.
func (r *Runtime) listNetworks(ctx context.Context, filters client.Filters) ([]network.Summary, error) {
	encoded, err := json.Marshal(filters)
	if err != nil {
		return nil, err
	}
	return readNetworks[[]network.Summary](ctx, r.engine, "/networks", url.Values{"filters": {string(encoded)}})
}

// readNetworks repairs the invalid gateway addresses in a response, which the client would fail to decode. Docker 27.0 to 28.0.0 append the
// prefix length to an IPv6 gateway (github.com/moby/moby/pull/49520), and Podman with CNI reports a missing gateway as "<nil>".
func readNetworks[T any](ctx context.Context, engine *client.Client, path string, query url.Values) (found T, err error) {
	text, err := rawRequest{method: http.MethodGet, path: path, query: query}.send(ctx, engine)
	if err == nil {
		err = json.Unmarshal(invalidGateway.ReplaceAll(text, []byte(`"Gateway":"${address}"`)), &found)
	}
	return found, err
}

// invalidGateway matches a Gateway field whose value is "<nil>", with or without JSON escapes, or an address with a prefix length, such as
// "fd00::1/64". The address group is empty for "<nil>".
var invalidGateway = regexp.MustCompile(`"Gateway": *"(?:(?:<|\\u003c)nil(?:>|\\u003e)|(?P<address>[0-9a-fA-F:.]+)/[0-9]+)"`)
