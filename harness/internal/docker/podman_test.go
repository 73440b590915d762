package docker

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/moby/moby/client"
)

func TestRootlessPodmanIsRecognized(t *testing.T) {
	for info, want := range map[string]bool{
		`{"ID": "new", "SecurityOptions": ["name=seccomp,profile=default"], "Rootless": true}`:  true,
		`{"ID": "new", "SecurityOptions": ["name=rootless"], "Rootless": true}`:                 true,
		`{"ID": "new", "SecurityOptions": ["name=seccomp,profile=default"], "Rootless": false}`: false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Api-Version", "1.41")
			io.WriteString(w, info) //nolint:errcheck,gosec // the client reports a failed write
		}))
		defer server.Close()
		engine, err := client.New(client.WithHost("tcp://" + server.Listener.Addr().String()))
		check(t, err)
		response, err := engine.Info(t.Context(), client.InfoOptions{})
		check(t, err)
		r := &Runtime{engine: engine, info: response.Info}
		check(t, r.correctPodmanInfo(t.Context()))
		if got := r.hasSecurityOption("rootless"); got != want || r.Engine().ID != "" {
			t.Errorf("%s: got rootless %t and ID %q, want %t and no ID", info, got, r.Engine().ID, want)
		}
		check(t, r.Close())
	}
}
