package docker

import (
	"context"
	"fmt"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// networkOf returns the network mode with which a helper or tool shares the network namespace of a member's container. It returns
// errNotRunning if the member has exited.
//
// Podman treats the container in the mode "container:ID" as a dependency, and restarts it if it has exited (libpod/container_api.go,
// Container.Start). The member can exit at any time, so for Podman, the mode refers only to the namespace.
func (r *Runtime) networkOf(ctx context.Context, id string) (container.NetworkMode, error) {
	found, err := r.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return "", fmt.Errorf("inspect container: %w", err)
	}
	state := found.Container.State
	if hasProcess := state != nil && (state.Running || state.Paused); !hasProcess {
		return "", errNotRunning
	}
	if !r.facts.podman {
		return container.NetworkMode("container:" + id), nil
	}
	settings := found.Container.NetworkSettings
	if settings == nil || settings.SandboxKey == "" {
		return "", fmt.Errorf("the engine did not report the network namespace of container %s", id)
	}
	return container.NetworkMode("ns:" + settings.SandboxKey), nil
}
