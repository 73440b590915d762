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

// readsGateways is an option for clients of every engine. Docker 27.0 to 28.0.0 report the gateway of an IPv6 network with its prefix
// length (github.com/moby/moby/pull/49520), and Podman with CNI reports "<nil>" for none. The client would fail to read any network then.
func readsGateways() client.Opt {
	return client.WithResponseHook(func(response *http.Response) {
		if response.Request == nil || !strings.Contains(response.Request.URL.Path, "/networks") || response.Body == nil {
			return
		}
		text, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		text = wrongGateway.ReplaceAll(text, []byte(`"Gateway":"$1"`))
		response.Body, response.ContentLength = io.NopCloser(io.MultiReader(bytes.NewReader(text), failing{err})), int64(len(text))
	})
}

var wrongGateway = regexp.MustCompile(`"Gateway": *"(?:(?:<|\\u003c)nil(?:>|\\u003e)|([0-9a-fA-F:.]+)/[0-9]+)"`)

// failing is a reader that ends with this error, or normally if it is nil.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) {
	return 0, cmp.Or(f.err, io.EOF)
}
