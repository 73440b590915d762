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
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/assertions"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/goroutines"
)

// node runs etcd in a container. The container is created by the first start and then reused, so that its log covers all starts.
type node struct {
	site          *site
	spec          harness.NodeSpec
	image         string // the container's image
	disk          mountable
	mu            sync.Mutex // held while the container is created or started
	container     testcontainers.Container
	isolatedFrom  *location     // the location before isolation; nil unless the node is isolated
	fixedAddress  bool          // the container is attached to the network with the address that it had before an isolation
	proxy         *latencyProxy // nil unless the run has latency
	filesReplaced bool          // the container's files may differ from spec.Files
}

var (
	_ harness.Node       = (*node)(nil)
	_ harness.Confirming = (*node)(nil)
)

var errNotRunning = errors.New("the container is not running")

// Start starts the container, creating it first if necessary.
func (n *node) Start(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.site.Enter(); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	defer n.site.Leave()
	if err := n.disk.faults().setStateIfFaulty(faultydisk.Works); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	if n.container == nil {
		created, err := n.site.create(ctx, containerSpec{
			name:     n.site.name(n.spec.Name),
			labels:   n.site.labels(map[string]string{labelNode: n.spec.Name}),
			mounts:   append(n.site.execMounts(), n.memberMount()),
			args:     n.spec.Args,
			env:      assertions.Environment(n.site.runtime.cfg.Assertions, n.spec.Args, n.spec.NoAssertions),
			image:    n.image,
			hostname: n.spec.Hostname,
		})
		if err != nil {
			return fmt.Errorf("start node %s: %w", n.spec.Name, err)
		}
		if err := n.copyFiles(ctx, created.GetContainerID()); err != nil {
			// Remove the container, so that the next Start creates it again with all of its files.
			return fmt.Errorf("start node %s: %w", n.spec.Name, errors.Join(err, created.Terminate(context.WithoutCancel(ctx))))
		}
		n.container = created
	}
	if err := n.restoreFiles(ctx); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	if err := n.attachForStart(ctx, n.container.GetContainerID()); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	if err := n.container.Start(ctx); err != nil {
		return fmt.Errorf("start node %s: %w%s", n.spec.Name, err, n.tail(ctx, n.container.GetContainerID()))
	}
	if err := n.startProxy(ctx, n.container.GetContainerID()); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	return nil
}

// Signal sends the signal through the engine. Freeze and Thaw return once they have taken effect.
func (n *node) Signal(ctx context.Context, signal harness.Signal) error {
	id, err := n.id()
	if err != nil {
		return err
	}
	engine := n.site.runtime.engine
	switch signal {
	case harness.Terminate:
		_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGTERM"})
	case goroutines.Signal:
		_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGQUIT"})
	case harness.Kill:
		if n.disk.faults().hangs.Load() {
			err = n.killOnHangingDisk(ctx, id, func() error { return n.kill(ctx, id) })
		} else {
			err = n.kill(ctx, id)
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
		err = harness.Unsupported("unknown signal")
	}
	if errdefs.IsNotImplemented(err) {
		return harness.Unsupported("the container engine does not implement this operation (" + err.Error() + ")")
	}
	return err
}

// ConfirmSignal implements harness.Confirming.
func (n *node) ConfirmSignal(ctx context.Context, signal harness.Signal) error {
	id, err := n.id()
	if err != nil {
		return err
	}
	inspected, err := n.site.runtime.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("inspect container: %w", err)
	}
	if signal == harness.Isolate {
		if address, err := n.site.network.address(inspected.Container); err == nil {
			return fmt.Errorf("the container still has the address %s", address)
		}
		return nil
	}
	if state := inspected.Container.State; state == nil || !state.Paused {
		return errors.New("the container is not paused")
	}
	return nil
}

// kill sends SIGKILL to the container.
func (n *node) kill(ctx context.Context, id string) error {
	engine := n.site.runtime.engine
	_, err := engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if errdefs.IsConflict(err) && n.tryUnpause(ctx, id) { // some engines cannot kill a paused container
		_, err = engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
	}
	return err
}

// tryUnpause unpauses the container and reports whether it succeeded.
func (n *node) tryUnpause(ctx context.Context, id string) bool {
	_, err := n.site.runtime.engine.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	return err == nil
}

// Wait blocks until the container is not running.
func (n *node) Wait(ctx context.Context) (harness.Exit, error) {
	id, err := n.id()
	if err != nil {
		return harness.Exit{}, err
	}
	code, err := n.site.runtime.wait(ctx, id)
	if err != nil {
		return harness.Exit{}, err
	}
	inspected, err := n.site.runtime.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return harness.Exit{}, fmt.Errorf("inspect container: %w", err)
	}
	started, err := time.Parse(time.RFC3339Nano, inspected.Container.State.StartedAt)
	if err == nil && started.IsZero() { // the container was created, but failed to start
		err = harness.ErrNeverStarted
	}
	if err != nil {
		return harness.Exit{}, err
	}
	finished, err := time.Parse(time.RFC3339Nano, inspected.Container.State.FinishedAt)
	if err != nil {
		return harness.Exit{}, fmt.Errorf("parse container exit time: %w", err)
	}
	return harness.Exit{Code: code, OOM: inspected.Container.State.OOMKilled, At: finished}, nil
}

// Endpoint queries the engine on every call, because the addresses can change.
func (n *node) Endpoint(ctx context.Context) (harness.Endpoint, error) {
	id, err := n.id()
	if err != nil {
		return harness.Endpoint{}, err
	}
	n.mu.Lock()
	isolatedFrom := n.isolatedFrom
	n.mu.Unlock()
	loc, err := n.locate(ctx, id, isolatedFrom)
	return loc.Endpoint, err
}

// Logs returns the container's combined standard output and standard error.
func (n *node) Logs(ctx context.Context) (io.ReadCloser, error) {
	id, err := n.id()
	if err != nil {
		return nil, err
	}
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(n.site.runtime.copyLogs(ctx, id, allLines, writer)) }()
	return reader, nil
}

// tail returns the last lines of the log as a suffix for an error message, or "" if there are none.
func (n *node) tail(ctx context.Context, id string) string {
	var output strings.Builder
	if n.site.runtime.copyLogs(ctx, id, tailLines, &output) != nil || output.Len() == 0 {
		return ""
	}
	return ". Last log lines:\n" + strings.TrimSpace(output.String())
}

// id returns the container's ID, or harness.ErrNeverStarted if the container has not been created.
func (n *node) id() (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.container == nil {
		return "", harness.ErrNeverStarted
	}
	return n.container.GetContainerID(), nil
}
