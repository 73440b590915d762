package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"

	"github.com/moby/moby/client"
)

// correctPodmanInfo makes r.info mean the same for Podman as for Docker (see Podman's pkg/api/handlers/compat/info.go).
func (r *Runtime) correctPodmanInfo(ctx context.Context) error {
	r.info.ID = "" // Podman returns a new ID in every response
	if r.hasSecurityOption("rootless") {
		return nil
	}
	rootless, err := isRootlessPodman(ctx, r.engine)
	if err != nil {
		return fmt.Errorf("get engine info: %w", err)
	}
	if rootless {
		r.info.SecurityOptions = append(r.info.SecurityOptions, "name=rootless")
	}
	return nil
}

// isRootlessPodman reads the Rootless field of the engine's info. Podman 4.3 reports rootless mode only in this field, which Docker does
// not have and the Docker client does not decode.
func isRootlessPodman(ctx context.Context, engine *client.Client) (bool, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+client.DummyHost+"/info", nil)
	if err != nil {
		return false, err
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return engine.Dialer()(ctx) } // uses TLS if the client does
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false, err
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	if response.StatusCode != http.StatusOK {
		return false, fmt.Errorf("status %s", response.Status)
	}
	var info struct{ Rootless bool }
	err = json.NewDecoder(response.Body).Decode(&info)
	return info.Rootless, err
}
