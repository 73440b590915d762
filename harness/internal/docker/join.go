package docker

import (
	"context"
	"errors"
	"net"
	"regexp"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// containerIDPattern extracts the current container's ID from its mount table. Engines mount /etc/hostname from a directory that is
// named after the ID. Other mounts are ignored, because the mount table of a host lists the directories of all its containers.
var containerIDPattern = regexp.MustCompile(`containers/(?P<id>[0-9a-f]{64})/\S* /etc/hostname `)

// currentContainerID returns the ID of the container that this process runs in, or "" if it does not run in one.
func currentContainerID() string {
	mounts, _ := bounded.ReadFile("/proc/self/mountinfo", bounded.Record) // exists only on Linux
	if match := containerIDPattern.FindSubmatch(mounts); match != nil {
		return string(match[containerIDPattern.SubexpIndex("id")])
	}
	return ""
}

// joinNetwork connects the container that this process runs in to the network, and reports whether the process now has an address on it. It
// returns false if the process does not run in a container of this engine, or if that container shares another one's network namespace.
func (r *Runtime) joinNetwork(ctx context.Context, networkID string) bool {
	id := currentContainerID()
	if id == "" {
		return false
	}
	if _, err := r.engine.NetworkConnect(ctx, networkID, client.NetworkConnectOptions{Container: id}); err != nil {
		r.cfg.Log.Info("cannot connect the etcd-drill container to the members' network", "error", err)
		return false
	}
	inspected, err := r.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return false
	}
	localAddrs, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, endpoint := range inspected.Container.NetworkSettings.Networks {
		if endpoint.NetworkID == networkID && hasIP(localAddrs, endpoint.IPAddress) {
			return true
		}
	}
	return false
}

// disconnectAll disconnects all containers from a network, including those that were added by joinNetwork. It ignores a network or
// container that no longer exists, because a caller would take a NotFound error to mean that the network has been removed.
func (r *Runtime) disconnectAll(ctx context.Context, networkID string) (wasEmpty bool, err error) {
	inspected, err := r.inspectNetwork(ctx, networkID)
	if isNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	var errs []error
	for id := range inspected.Containers {
		_, err := r.engine.NetworkDisconnect(ctx, networkID, client.NetworkDisconnectOptions{Container: id, Force: true})
		if !isNotFound(err) {
			errs = append(errs, err)
		}
	}
	return len(inspected.Containers) == 0, errors.Join(errs...)
}
