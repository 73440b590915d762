package docker

import (
	"context"
	"errors"
	"os"
	"runtime"
)

// hasLinked tells whether the linked etcd is the one that is asked for, and can run on this engine.
func (r *Runtime) hasLinked(etcd string) bool {
	if !r.cfg.Linked.Is(etcd) || r.about.os != runtime.GOOS || r.about.arch != runtime.GOARCH {
		return false
	}
	program, err := os.Open(r.cfg.Linked.Program)
	return err == nil && program.Close() == nil
}

// loadLinked makes an image of the linked etcd.
func (r *Runtime) loadLinked(ctx context.Context) (ref string, err error) {
	folder, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(folder)) }()
	if err := r.cfg.Linked.Install(folder); err != nil {
		return "", err
	}
	return r.loadFolder(ctx, folder, "etcd "+r.cfg.Linked.Version)
}
