package docker

import (
	"context"
)

// Facts is what an engine tells about itself, for `etcd-drill doctor`.
type Facts struct {
	Host     string // where it listens
	Name     string // for example "docker 20.10.24"
	API      string // the version of its API that is spoken
	OS, Arch string // what it runs
	Cgroup   string // "1" or "2"; empty if it does not say
}

// Facts returns what the engine said when it was opened.
func (r *Runtime) Facts(context.Context) (Facts, error) {
	return Facts{
		Host: r.engine.DaemonHost(), Name: r.about.name, API: r.engine.ClientVersion(), OS: r.about.os, Arch: r.about.arch,
		Cgroup: r.info.CgroupVersion,
	}, nil
}

// Present returns the name of the default etcd's image, if the engine has one without pulling or building it.
func (r *Runtime) Present(ctx context.Context) (string, error) { return r.onEngine(ctx, r.cfg.Etcd) }
