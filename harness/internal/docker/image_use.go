package docker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdflag"
)

// createContainer creates a container from a prepared image, without the image's variables that conflict with the container's command.
func (r *Runtime) createContainer(ctx context.Context, options client.ContainerCreateOptions) (client.ContainerCreateResult, error) {
	config := *options.Config
	options.Config = &config
	var created client.ContainerCreateResult
	err := r.useImage(ctx, config.Image, func(image client.ImageInspectResult) (err error) {
		if image.Config != nil {
			unsetConflicts(&config, image.Config.Env)
		}
		if unset := unsetVariables(config.Env); r.facts.podman && len(unset) > 0 {
			created.ID, err = createOnPodman(ctx, r.engine, options, unset)
			return err
		}
		created, err = r.engine.ContainerCreate(ctx, options)
		return err
	})
	return created, err
}

// unsetConflicts removes the inherited variables that conflict with the container's command, unless the container overrides them. In
// Docker's API, a name without "=" removes a variable.
func unsetConflicts(config *container.Config, inherited []string) {
	for _, variable := range inherited {
		name, _, _ := strings.Cut(variable, "=")
		isOverridden := slices.ContainsFunc(config.Env, func(own string) bool { return own == name || strings.HasPrefix(own, name+"=") })
		if !isOverridden && etcdflag.Conflicts(variable, config.Cmd) {
			config.Env = append(slices.Clip(config.Env), name)
		}
	}
}

// useImage inspects a prepared image and passes the result to use. If an image that this Runtime has imported has vanished, it imports the
// image again and retries. A run with a different cache directory cannot see this Runtime's leases, so it may have pruned the image.
func (r *Runtime) useImage(ctx context.Context, ref string, use func(client.ImageInspectResult) error) error {
	try := func() error {
		image, err := r.engine.ImageInspect(ctx, ref)
		if isNotFound(err) {
			return fmt.Errorf("image %s is missing from the container engine, because it was removed during the run: %w", ref, err)
		}
		if err != nil {
			return fmt.Errorf("inspect image %s: %w", ref, err)
		}
		return use(image)
	}
	err := try()
	load, isImported := r.loaders.Load(ref)
	if !isNotFound(err) || !isImported {
		return err
	}
	loaded, loadErr := load.(imageLoader)(ctx)
	if loadErr != nil {
		return fmt.Errorf("%w. Importing it again failed: %w", err, loadErr)
	}
	if loaded != ref {
		return fmt.Errorf("%w. It cannot be imported again, because its binaries have changed", err)
	}
	return try()
}

// imageLoader imports an image unless the engine already has it, and returns the image name.
type imageLoader func(context.Context) (string, error)
