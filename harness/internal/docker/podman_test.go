package docker

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/moby/moby/api/types/container"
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
		engine, err := client.New(withRawRequests(), client.WithHost("tcp://"+server.Listener.Addr().String()))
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

func TestPodmanUnsetsConflictingVariables(t *testing.T) {
	requests := make(chan string, 1)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1.41/images/etcd/json", func(w http.ResponseWriter, _ *http.Request) {
		reply(w, map[string]any{"Config": map[string]any{"Env": []string{"ETCD_NAME=theirs", "PATH=/bin"}}})
	})
	mux.HandleFunc("POST /v1.41/containers/create", func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Cmd, Env, UnsetEnv []string }
		err := json.NewDecoder(r.Body).Decode(&body)
		requests <- fmt.Sprint(r.URL.RawQuery, body, err)
		reply(w, map[string]string{"Id": "created"})
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	engine, err := client.New(withRawRequests(), client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	check(t, err)
	r := &Runtime{engine: engine, facts: engineFacts{podman: true}}
	config := &container.Config{Image: "etcd", Cmd: []string{"--name=m1"}, Env: []string{"A=b"}}
	created, err := r.createContainer(t.Context(), client.ContainerCreateOptions{Name: "m1", Config: config})
	check(t, err)
	if got, want := <-requests, "name=m1{[--name=m1] [A=b] [ETCD_NAME]} <nil>"; got != want || created.ID != "created" {
		t.Errorf("got the request %s and the ID %q, want %s", got, created.ID, want)
	}
	check(t, r.Close())
}
