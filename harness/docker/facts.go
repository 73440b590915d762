package docker

import (
	"context"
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
