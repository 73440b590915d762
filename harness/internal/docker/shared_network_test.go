package docker

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

func TestHelperCannotRestartAMember(t *testing.T) {
	for name, c := range map[string]struct {
		podman  bool
		state   container.State
		want    container.NetworkMode
		wantErr error
	}{
		"running on Docker": {state: container.State{Running: true}, want: "container:member"},
		"exited on Docker":  {wantErr: errNotRunning},
		"running on Podman": {podman: true, state: container.State{Running: true}, want: "ns:/run/netns/member"},
		"paused on Podman":  {podman: true, state: container.State{Paused: true}, want: "ns:/run/netns/member"},
		"exited on Podman":  {podman: true, wantErr: errNotRunning},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				reply(w, container.InspectResponse{State: &c.state, NetworkSettings: &container.NetworkSettings{SandboxKey: "/run/netns/member"}})
			}))
			defer server.Close()
			engine, err := client.New(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
			check(t, err)
			r := &Runtime{engine: engine, facts: engineFacts{podman: c.podman}}
			if got, err := r.networkOf(t.Context(), "member"); got != c.want || !errors.Is(err, c.wantErr) {
				t.Errorf("got %q and %v, want %q and %v", got, err, c.want, c.wantErr)
			}
			check(t, r.Close())
		})
	}
}
