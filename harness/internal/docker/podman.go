package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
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
	var info struct{ Rootless bool }
	err := callPodman(ctx, engine, rawRequest{method: http.MethodGet, path: "/info"}, &info)
	return info.Rootless, err
}

// unsetVariables returns the names without "=", which Docker removes from a container's environment.
func unsetVariables(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(variable string) bool { return strings.Contains(variable, "=") })
}

// createOnPodman creates a container without some of its image's variables, and returns its ID. Podman looks up a name without "=" in its
// own environment, and removes only those in the field UnsetEnv (pkg/api/handlers/compat/containers_create.go), which the Docker client
// lacks. An empty value is no substitute, because etcd refuses it as a conflict too (pkg/flags/flag.go, verifyEnv).
func createOnPodman(ctx context.Context, engine *client.Client, options client.ContainerCreateOptions, unset []string) (string, error) {
	config := *options.Config
	config.Env = slices.DeleteFunc(slices.Clone(config.Env), func(variable string) bool { return slices.Contains(unset, variable) })
	body, err := json.Marshal(struct {
		container.CreateRequest
		UnsetEnv []string
	}{
		Config:           &config,
		HostConfig:       cmp.Or(options.HostConfig, &container.HostConfig{}),
		NetworkingConfig: options.NetworkingConfig,
		UnsetEnv:         unset,
	})
	if err != nil {
		return "", err
	}
	query := url.Values{"name": {options.Name}}
	if p := options.Platform; p != nil {
		query.Set("platform", path.Join(p.OS, p.Architecture, p.Variant))
	}
	var created container.CreateResponse
	err = callPodman(ctx, engine, rawRequest{method: http.MethodPost, path: "/containers/create", query: query, body: body}, &created)
	return created.ID, err
}

// callPodman sends a request, and decodes the response into result.
func callPodman(ctx context.Context, engine *client.Client, request rawRequest, result any) error {
	text, err := request.send(ctx, engine)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, result)
}
