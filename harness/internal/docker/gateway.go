package docker

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// fixGateways returns a client option that repairs invalid gateway addresses in network responses, which the client would fail to decode.
// Docker 27.0 to 28.0.0 append the prefix length to an IPv6 gateway (github.com/moby/moby/pull/49520), and Podman with CNI reports a
// missing gateway as "<nil>".
func fixGateways() client.Opt {
	return client.WithHTTPResponseHook(func(response *http.Response) {
		if response.Request == nil || !strings.Contains(response.Request.URL.Path, "/networks") || response.Body == nil {
			return
		}
		text, err := bounded.ReadAll(response.Body, bounded.Record)
		_ = response.Body.Close()
		text = invalidGateway.ReplaceAll(text, []byte(`"Gateway":"${address}"`))
		// The hook cannot return an error, so a read error is passed on to the client at the end of the body.
		response.Body = io.NopCloser(io.MultiReader(bytes.NewReader(text), errorReader{err: err}))
		response.ContentLength = int64(len(text))
	})
}

// invalidGateway matches a Gateway field whose value is "<nil>", with or without JSON escapes, or an address with a prefix length, such as
// "fd00::1/64". The address group is empty for "<nil>".
var invalidGateway = regexp.MustCompile(`"Gateway": *"(?:(?:<|\\u003c)nil(?:>|\\u003e)|(?P<address>[0-9a-fA-F:.]+)/[0-9]+)"`)

// errorReader returns err from every read, or io.EOF if err is nil.
type errorReader struct{ err error }

func (r errorReader) Read([]byte) (int, error) {
	return 0, cmp.Or(r.err, io.EOF)
}
