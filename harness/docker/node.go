package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/etcd-drill/etcd-drill/harness"
)

// node is one container, made by the first start and kept for all others, so that its log spans them.
type node struct {
	site  *site
	spec  harness.NodeSpec
	image string // what its container is made of
	disk  mountable
	mu    sync.Mutex // held while the container is made or started
	box   testcontainers.Container
	left  *seat // nil unless the node is isolated
}

var _ harness.Node = (*node)(nil)

// Start makes the container if this is the first start, and starts it.
func (n *node) Start(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.site.Enter(); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	defer n.site.Leave()
	if n.box == nil {
		created, err := n.site.create(ctx, containerSpec{
			name:     n.site.name(n.spec.Name),
			labels:   n.site.labels(map[string]string{labelNode: n.spec.Name}),
			mounts:   []mount.Mount{n.disk.mount()},
			args:     n.spec.Args,
			image:    n.image,
			hostname: n.spec.Hostname,
		})
		if err != nil {
			return fmt.Errorf("start node %s: %w", n.spec.Name, err)
		}
		if err := n.placeFiles(ctx, created.GetContainerID()); err != nil { // a next start shall not find half of them
			return fmt.Errorf("start node %s: %w", n.spec.Name, errors.Join(err, created.Terminate(context.WithoutCancel(ctx))))
		}
		n.box = created
	}
	if err := n.reconnect(ctx, n.box.GetContainerID()); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	if err := n.box.Start(ctx); err != nil {
		return fmt.Errorf("start node %s: %w%s", n.spec.Name, err, n.tail(ctx, n.box.GetContainerID()))
	}
	return nil
}

// Signal sends the signal through the engine. Thaw and Freeze return when the engine has done it.
func (n *node) Signal(ctx context.Context, s harness.Signal) error {
	id, err := n.id()
	if err != nil {
		return err
	}
	engine := n.site.runtime.engine
	switch s {
	case harness.Terminate:
		_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGTERM"})
	case harness.Kill:
		_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
		if errdefs.IsConflict(err) && n.thawed(ctx, id) { // engines that do not kill what is paused
			_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
		}
	case harness.Freeze:
		_, err = engine.ContainerPause(ctx, id, client.ContainerPauseOptions{})
	case harness.Thaw:
		_, err = engine.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	case harness.Isolate:
		err = n.isolate(ctx, id)
	case harness.Rejoin:
		n.mu.Lock()
		defer n.mu.Unlock()
		err = n.reconnect(ctx, id)
	default:
		err = harness.Unsupported("no such signal")
	}
	if errdefs.IsNotImplemented(err) {
		return harness.Unsupported("the engine says: " + err.Error())
	}
	return err
}

func (n *node) thawed(ctx context.Context, id string) bool {
	_, err := n.site.runtime.engine.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	return err == nil
}

// Wait returns when the container is not running.
func (n *node) Wait(ctx context.Context) (harness.Exit, error) {
	id, err := n.id()
	if err != nil {
		return harness.Exit{}, err
	}
	code, err := n.site.runtime.wait(ctx, id)
	if err != nil {
		return harness.Exit{}, err
	}
	found, err := n.site.runtime.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return harness.Exit{}, fmt.Errorf("inspect its container: %w", err)
	}
	started, err := time.Parse(time.RFC3339Nano, found.Container.State.StartedAt)
	if err == nil && started.IsZero() { // the engine made the container and could not start it
		err = harness.ErrNeverStarted
	}
	if err != nil {
		return harness.Exit{}, err
	}
	at, err := time.Parse(time.RFC3339Nano, found.Container.State.FinishedAt)
	if err != nil {
		return harness.Exit{}, fmt.Errorf("read its exit time: %w", err)
	}
	return harness.Exit{Code: code, OOM: found.Container.State.OOMKilled, At: at}, nil
}

// Endpoint asks the engine anew with every call.
func (n *node) Endpoint(ctx context.Context) (harness.Endpoint, error) {
	id, err := n.id()
	if err != nil {
		return harness.Endpoint{}, err
	}
	n.mu.Lock()
	left := n.left
	n.mu.Unlock()
	at, err := n.locate(ctx, id, left)
	return at.Endpoint, err
}

// Logs returns standard output and standard error in one.
func (n *node) Logs(ctx context.Context) (io.ReadCloser, error) {
	id, err := n.id()
	if err != nil {
		return nil, err
	}
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(n.site.runtime.copyLogs(ctx, id, allLines, writer)) }()
	return reader, nil
}

// tail returns the last lines of the log, to be put behind an error; nothing if there are none.
func (n *node) tail(ctx context.Context, id string) string {
	var printed strings.Builder
	if n.site.runtime.copyLogs(ctx, id, tailLines, &printed) != nil || printed.Len() == 0 {
		return ""
	}
	return "; last log lines:\n" + strings.TrimSpace(printed.String())
}

func (n *node) id() (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.box == nil {
		return "", harness.ErrNeverStarted
	}
	return n.box.GetContainerID(), nil
}
