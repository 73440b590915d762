package docker

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

// networkEngine is a fake engine that implements the network API. Its networks report the given IPv6 gateway.
type networkEngine struct {
	gateway string

	mu       sync.Mutex
	networks map[string]any
}

func (e *networkEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	const id = "0123456789abcdef"
	path := strings.TrimPrefix(r.URL.Path, "/v1.47")
	switch {
	case path == "/networks/create":
		var request struct {
			Name   string
			Labels map[string]string
		}
		_ = json.NewDecoder(r.Body).Decode(&request)
		e.networks[id] = map[string]any{
			"Name":   request.Name,
			"Id":     id,
			"Driver": "bridge",
			"Labels": request.Labels,
			"IPAM": map[string]any{"Config": []any{
				map[string]any{"Subnet": "172.19.0.0/16", "Gateway": "172.19.0.1"},
				map[string]any{"Subnet": "fdcf:eadc:be2c::/64", "Gateway": e.gateway},
			}},
		}
		w.WriteHeader(http.StatusCreated)
		reply(w, map[string]string{"Id": id})
	case r.Method == http.MethodDelete:
		delete(e.networks, id)
		w.WriteHeader(http.StatusNoContent)
	case path == "/networks":
		list := []any{}
		for _, network := range e.networks {
			list = append(list, network)
		}
		reply(w, list)
	case strings.HasPrefix(path, "/networks/"):
		reply(w, e.networks[id])
	case path == "/containers/json":
		_, _ = io.WriteString(w, "[]")
	case path == "/volumes":
		_, _ = io.WriteString(w, `{"Volumes":[]}`)
	default:
		w.WriteHeader(http.StatusTeapot)
	}
}

func TestInvalidGatewaysAreTolerated(t *testing.T) {
	for _, gateway := range []string{"fdcf:eadc:be2c::1", "fdcf:eadc:be2c::1/64", "<nil>"} {
		engine := &networkEngine{gateway: gateway, networks: map[string]any{}}
		server := httptest.NewServer(engine)
		t.Cleanup(server.Close)
		c, err := client.New(withRawRequests(), client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.47"))
		if err != nil {
			t.Fatal(err)
		}
		run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "w"), Runtime: "docker"})
		if err != nil {
			t.Fatal(err)
		}
		r := &Runtime{engine: c, cfg: Config{Log: slog.New(slog.DiscardHandler), Reach: ReachPublished}}
		s := &site{runtime: r, run: run}
		if err := s.openNetwork(t.Context()); err != nil {
			t.Errorf("gateway %s: %v", gateway, err)
		}
		if removed, err := r.Sweep(t.Context(), run.ID()); removed != 1 || err != nil || len(engine.networks) != 0 {
			t.Errorf("gateway %s: got %d removed, %d left, error %v, want 1 removed and none left", gateway, removed, len(engine.networks), err)
		}
	}
}
