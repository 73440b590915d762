package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
)

// hasLinked reports whether etcd selects the embedded build and that build can run on this engine.
func (r *Runtime) hasLinked(etcd string) bool {
	if !r.cfg.Linked.Is(etcd) || !r.hasLocalPlatform() {
		return false
	}
	binary, err := os.Open(r.cfg.Linked.Program)
	return err == nil && binary.Close() == nil
}

// hasLocalPlatform reports whether containers have the same operating system and architecture as this process.
func (r *Runtime) hasLocalPlatform() bool {
	return r.facts.os == runtime.GOOS && r.facts.arch == runtime.GOARCH
}

// PlatformMismatch returns a one-line reason if the default etcd is the embedded one, but the engine would have to pull or build it
// because its containers have a different platform, as on macOS. Otherwise it returns "".
func (r *Runtime) PlatformMismatch(ctx context.Context) (string, error) {
	if !r.cfg.Linked.Is(r.cfg.Etcd) || r.hasLocalPlatform() {
		return "", nil
	}
	if image, err := r.Present(ctx); image != "" || err != nil {
		return "", err
	}
	return fmt.Sprintf("the embedded etcd is built for %s/%s, but the container engine runs %s/%s",
		runtime.GOOS, runtime.GOARCH, r.facts.os, r.facts.arch), nil
}

// loadLinked imports the embedded etcd as an image and returns the image name.
func (r *Runtime) loadLinked(ctx context.Context) (ref string, err error) {
	dir, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := r.cfg.Linked.Install(dir); err != nil {
		return "", err
	}
	return r.loadDir(ctx, dir, "etcd "+r.cfg.Linked.Version)
}
