package docker

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/moby/moby/client"
)

// fixGateways returns a client option that repairs invalid gateway addresses in network responses, which the client would fail to decode.
// Docker 27.0 to 28.0.0 append the prefix length to an IPv6 gateway (github.com/moby/moby/pull/49520), and Podman with CNI reports a
// missing gateway as "<nil>".
func fixGateways() client.Opt {
	return client.WithResponseHook(func(response *http.Response) {
		if response.Request == nil || !strings.Contains(response.Request.URL.Path, "/networks") || response.Body == nil {
			return
		}
		text, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		text = invalidGateway.ReplaceAll(text, []byte(`"Gateway":"$1"`))
		response.Body = io.NopCloser(io.MultiReader(bytes.NewReader(text), errorReader{err}))
		response.ContentLength = int64(len(text))
	})
}

var invalidGateway = regexp.MustCompile(`"Gateway": *"(?:(?:<|\\u003c)nil(?:>|\\u003e)|([0-9a-fA-F:.]+)/[0-9]+)"`)

// errorReader returns err from every read, or io.EOF if err is nil.
type errorReader struct{ err error }

func (r errorReader) Read([]byte) (int, error) {
	return 0, cmp.Or(r.err, io.EOF)
}
