package kube

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// etcd is what members run: an image, or the programs of a folder, which are sent to a pod of this program's own image.
type etcd struct {
	image, folder string
	prepared      harness.Prepared
}

// Prepare finds out which version of etcd the cluster runs for this one: a folder with its programs, a released version, an image, or
// empty for the default.
func (r *Runtime) Prepare(ctx context.Context, etcd string) (harness.Prepared, error) {
	found, err := r.prepare(ctx, etcd)
	return found.prepared, err
}

// AtHand implements harness.Stocked.
func (r *Runtime) AtHand(ctx context.Context, asked string) (harness.Prepared, error) {
	chosen, err := r.etcds.Choose(ctx, asked, r.cfg.Etcd)
	if err != nil {
		return harness.Prepared{}, err
	}
	if _, built := release.Cached(r.request(chosen)); built || r.cfg.Linked.Is(chosen) || !release.IsVersion(chosen) {
		return r.Prepare(ctx, chosen)
	}
	found, err := r.etcds.Keep(ctx, chosen, r.pull)
	if errors.Is(err, errNoPull) {
		err = fmt.Errorf("%w: %w", harness.ErrNotAtHand, err)
	}
	return found.prepared, err
}

func (r *Runtime) prepare(ctx context.Context, asked string) (etcd, error) {
	return r.etcds.Prepare(ctx, asked, r.cfg.Etcd)
}

// find takes the linked etcd from the image of this program, and any other release from its official image. Where that cannot be pulled,
// the release is built from its modules.
func (r *Runtime) find(ctx context.Context, text string) (etcd, error) {
	if r.cfg.Linked.Is(text) {
		return r.ask(ctx, etcd{image: r.cfg.Image}, r.cfg.Linked.Origin())
	}
	if release.IsFolder(text) {
		return r.ask(ctx, etcd{folder: text}, text)
	}
	if !release.IsVersion(text) {
		return r.ask(ctx, etcd{image: text}, "image "+text)
	}
	found, missing := r.pull(ctx, text)
	if !errors.Is(missing, errNoPull) {
		return found, missing
	}
	binaries, err := release.Build(ctx, r.request(text))
	if err != nil {
		return etcd{}, errors.Join(missing, err)
	}
	return r.ask(ctx, etcd{folder: filepath.Dir(binaries.Etcd)}, binaries.Origin())
}

// request describes a release for the nodes of the cluster.
func (r *Runtime) request(version string) release.Request {
	return release.Request{Version: version, OS: "linux", Arch: r.arch, CacheDir: r.cfg.CacheDir, Progress: r.cfg.Progress}
}

// pull takes a release from its official image. The error wraps errNoPull if no registry serves it.
func (r *Runtime) pull(ctx context.Context, version string) (etcd, error) {
	var failures []error
	for _, image := range release.Images(version) {
		found, err := r.ask(ctx, etcd{image: image}, "image "+image)
		if !errors.Is(err, errNoPull) {
			return found, err
		}
		failures = append(failures, err)
	}
	return etcd{}, errors.Join(failures...)
}

// ask has etcd and the program that restores its snapshots print their versions, in a pod of their own.
func (r *Runtime) ask(ctx context.Context, e etcd, origin string) (_ etcd, err error) {
	stop := release.Tick(r.cfg.Progress, func(elapsed time.Duration) string {
		return fmt.Sprintf("starting a pod to ask etcd for its version, %s", elapsed)
	})
	defer stop()
	id := harness.NewRunID()
	p, err := r.start(ctx, podSpec{namespace: r.home, name: "etcd-drill-version-" + id, runID: id, etcd: e})
	defer func() { err = errors.Join(err, p.discard(ctx)) }()
	if err != nil {
		return e, err
	}
	version, err := release.AskVersion(func(program, arg string) (string, error) {
		var printed bytes.Buffer
		code, err := p.inside.Run(ctx, []string{program, arg}, &printed)
		if err == nil && code != 0 {
			err = &harness.ExitError{Code: code}
		}
		return printed.String(), err
	})
	e.prepared = harness.Prepared{Version: version, Origin: origin, Engine: "Kubernetes " + strings.TrimPrefix(r.version, "v")}
	return e, err
}
