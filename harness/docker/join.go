package docker

import (
	"context"
	"errors"
	"net"
	"os"
	"regexp"

	"github.com/moby/moby/client"
)

// ownContainer finds the container of this process: engines mount its hostname and its resolver's configuration from a folder with its ID.
var ownContainer = regexp.MustCompile(`containers/([0-9a-f]{64})/`)

// ownID returns the ID of the container of this process; empty outside of containers, and on systems without them.
func ownID() string {
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // other systems have none
	if own := ownContainer.FindSubmatch(mounts); own != nil {
		return string(own[1])
	}
	return ""
}

// joins puts the container in which this program runs into a network of the engine, and tells whether it then has an address there. It
// returns false if this program runs in no container of that engine, or in one that shares the network of another.
func (r *Runtime) joins(ctx context.Context, network string) bool {
	id := ownID()
	if id == "" {
		return false
	}
	if _, err := r.engine.NetworkConnect(ctx, network, client.NetworkConnectOptions{Container: id}); err != nil {
		r.cfg.Log.Info("the container of this program cannot join the network of the members", "error", err)
		return false
	}
	found, err := r.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return false
	}
	here, err := net.InterfaceAddrs()
	for _, at := range found.Container.NetworkSettings.Networks {
		if err == nil && at.NetworkID == network && hasIP(here, at.IPAddress) {
			return true
		}
	}
	return false
}

// vacate takes all containers off a network: those of programs that joined it.
func (r *Runtime) vacate(ctx context.Context, network string) error {
	found, err := r.engine.NetworkInspect(ctx, network, client.NetworkInspectOptions{})
	if err != nil {
		return err
	}
	var errs []error
	for id := range found.Network.Containers {
		_, err := r.engine.NetworkDisconnect(ctx, network, client.NetworkDisconnectOptions{Container: id, Force: true})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
