package docker

import (
	"context"
	"fmt"
	"strings"

	"github.com/moby/moby/client"
)

// Facts describes a container engine, for "etcd-drill doctor".
type Facts struct {
	Host   string // the engine's address
	Name   string // for example "docker 20.10.24"
	API    string // the negotiated API version
	OS     string // the operating system of its containers
	Arch   string // the architecture of its containers
	Cgroup string // "1" or "2"; empty if unknown
}

// Facts returns the properties that the engine reported when the Runtime was created.
func (r *Runtime) Facts(context.Context) (Facts, error) {
	return Facts{
		Host:   r.engine.DaemonHost(),
		Name:   r.facts.name,
		API:    r.engine.ClientVersion(),
		OS:     r.facts.os,
		Arch:   r.facts.arch,
		Cgroup: r.info.CgroupVersion,
	}, nil
}

// Present returns the name of the default etcd image if the engine already has it, and "" otherwise.
func (r *Runtime) Present(ctx context.Context) (string, error) {
	return r.findOnEngine(ctx, r.cfg.Etcd)
}

// engineFacts holds the engine's name and version, and the platform of its containers.
type engineFacts struct {
	name   string
	os     string
	arch   string
	podman bool
}

// describeEngine queries the engine for its platform, which may differ from this machine's.
func describeEngine(ctx context.Context, engine *client.Client) (engineFacts, error) {
	server, err := engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return engineFacts{}, fmt.Errorf("get engine version: %w", err)
	}
	name := "docker"
	podman := false
	for _, component := range server.Components {
		if strings.Contains(strings.ToLower(component.Name), "podman") {
			name = "podman"
			podman = true
		}
	}
	number, _, _ := strings.Cut(server.Version, "+") // drop a distribution's suffix
	return engineFacts{name: name + " " + number, os: server.Os, arch: server.Arch, podman: podman}, nil
}
