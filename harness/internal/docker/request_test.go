package docker

import (
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// rawEngine is a fake engine for the requests that the Docker client cannot express.
func rawEngine() http.Handler {
	mux := http.NewServeMux()
	const listed = `{"Id": "n1", "IPAM": {"Config": [{"Subnet": "10.9.0.0/24", "Gateway": "<nil>"}]}}`
	for pattern, body := range map[string]string{
		"/_ping":                        "",
		"GET /v1.47/info":               `{"Rootless": true}`,
		"GET /v1.47/networks":           "[" + listed + "]",
		"GET /v1.47/networks/n1":        listed,
		"POST /v1.47/containers/create": `{"Id": "c1"}`,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1.47/networks" && r.FormValue("filters") != `{"label":{"a=b":true}}` {
				w.WriteHeader(http.StatusBadRequest)
			}
			w.Header().Set("Api-Version", "1.47")
			_, _ = io.WriteString(w, body)
		})
	}
	return mux
}

// expectRawRequests sends each kind of request to a rawEngine.
func expectRawRequests(t *testing.T, selected dockerContext) {
	t.Helper()
	engine, err := connect(t.Context(), selected)
	if err != nil {
		t.Fatal(err)
	}
	r := &Runtime{engine: engine}
	if found, err := r.listNetworks(t.Context(), client.Filters{}.Add("label", "a=b")); err != nil || len(found) != 1 {
		t.Errorf("got the networks %v, %v; want one", found, err)
	}
	if found, err := r.inspectNetwork(t.Context(), "n1"); err != nil || found.ID != "n1" {
		t.Errorf("got the network %q, %v; want n1", found.ID, err)
	}
	if _, err := r.inspectNetwork(t.Context(), "n2"); !isNotFound(err) {
		t.Errorf("got %v for a missing network", err)
	}
	if rootless, err := isRootlessPodman(t.Context(), engine); err != nil || !rootless {
		t.Errorf("got rootless %t, %v; want true", rootless, err)
	}
	if id, err := createOnPodman(t.Context(), engine, client.ContainerCreateOptions{Config: &container.Config{}}, nil); id != "c1" {
		t.Errorf("got the container %q, %v; want c1", id, err)
	}
	check(t, r.Close())
}

func TestRawRequestsKeepThePathAndTheTLSSettings(t *testing.T) {
	server := httptest.NewTLSServer(http.StripPrefix("/engine", rawEngine()))
	defer server.Close()
	dir := t.TempDir()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	check(t, os.WriteFile(filepath.Join(dir, "ca.pem"), authority, 0o600))
	expectRawRequests(t, dockerContext{host: "tcp://" + server.Listener.Addr().String() + "/engine", tlsDir: dir})
}

func TestRawRequestsUseTheProxy(t *testing.T) {
	inOwnProcess(t, []string{"NO_PROXY=", "no_proxy="}, func() { // net/http reads the variables only once
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Forwarded-For") == "" {
				http.Error(w, "the request has bypassed the proxy", http.StatusForbidden)
				return
			}
			rawEngine().ServeHTTP(w, r)
		}))
		defer server.Close()
		address := server.Listener.Addr().String()
		proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Host = address
			r.SetXForwarded()
		}})
		defer proxy.Close()
		t.Setenv("HTTP_PROXY", proxy.URL)
		// Go uses no proxy for a loopback address. The unspecified address leads to the same server.
		_, port, _ := strings.CutLast(address, ":")
		expectRawRequests(t, dockerContext{host: "tcp://" + net.JoinHostPort("0.0.0.0", port), tlsDir: t.TempDir()})
	})
}
