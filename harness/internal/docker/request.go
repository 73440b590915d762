package docker

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// rawRequest is a request whose body or response the Docker client cannot express.
//
// The client does not reveal its transport, and lets no hook touch a body. Its method ImageLoad passes both bodies through, so send calls
// that, and a hook changes the method and the path. The request thus has the client's proxy, TLS settings, base path and headers.
type rawRequest struct {
	method string
	path   string // without the API version
	query  url.Values
	body   []byte // JSON
}

// rawRequestKey is the context key of the rawRequest that is being sent.
type rawRequestKey struct{}

// withRawRequests returns the option that a client needs for rawRequest.send.
func withRawRequests() client.Opt {
	return client.WithHTTPRequestHook(func(request *http.Request) error {
		raw, isRaw := request.Context().Value(rawRequestKey{}).(rawRequest)
		prefix, isCarrier := strings.CutSuffix(request.URL.Path, "/images/load") // the client may negotiate the version first
		if isRaw && isCarrier {
			request.Method = raw.method
			request.URL.Path = prefix + raw.path
			request.URL.RawQuery = raw.query.Encode()
			request.Header.Set("Content-Type", "application/json")
		}
		return nil
	})
}

// send returns the body of the response. Its errors are the client's, so isNotFound applies.
func (r rawRequest) send(ctx context.Context, engine *client.Client) ([]byte, error) {
	response, err := engine.ImageLoad(context.WithValue(ctx, rawRequestKey{}, r), bytes.NewReader(r.body))
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", r.method, r.path, err)
	}
	defer response.Close() //nolint:errcheck // read-only
	return bounded.ReadAll(response, bounded.Record)
}
