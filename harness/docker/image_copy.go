package docker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

var _ harness.Images = (*Runtime)(nil)

// CopyFromImage copies one file out of an image, which is pulled if the engine does not have it. Nothing of the image runs.
func (r *Runtime) CopyFromImage(ctx context.Context, image, path string, to io.Writer) error {
	if _, err := r.engine.ImageInspect(ctx, image); isAbsent(err) {
		if err := r.pull(ctx, image, r.stall); err != nil {
			return err
		}
	} else if err != nil {
		return fmt.Errorf("look for image %s: %w", image, err)
	}
	if err := r.copyFromImage(ctx, image, path, to); err != nil {
		return fmt.Errorf("copy %s out of image %s: %w", path, image, err)
	}
	return nil
}

// copyFromImage makes a container that is never started. It carries the ID of a run of its own, by which clean finds it.
func (r *Runtime) copyFromImage(ctx context.Context, image, path string, to io.Writer) (err error) {
	run := harness.NewRunID()
	name := "etcd-drill-" + run + "-copy"
	defer func() { err = errors.Join(err, r.discard(ctx, name)) }()
	whole, cancel := making(ctx)
	defer cancel()
	_, err = r.engine.ContainerCreate(whole, client.ContainerCreateOptions{
		Name: name, Config: &container.Config{Image: image, Entrypoint: []string{path}, Labels: map[string]string{labelRun: run}},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return err
	}
	return r.copyOut(ctx, name, path, to)
}
