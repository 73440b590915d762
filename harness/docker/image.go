package docker

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// ErrNoImage says that no image of etcd could be had. The error that wraps it says why, and what to do.
var ErrNoImage = errors.New("no image of etcd")

// image is what members run.
type image struct {
	ref      string
	prepared harness.Prepared
}

// newStock returns the stock of the images of this runtime.
func (r *Runtime) newStock() *release.Stock[image] {
	return release.NewStock(func(ctx context.Context, etcd string) (image, error) {
		found, err := r.prepareImage(ctx, etcd)
		if err != nil {
			return image{}, fmt.Errorf("%w: %w", ErrNoImage, err)
		}
		r.cfg.Log.Debug("image prepared", "ref", found.ref, "version", found.prepared.Version, "origin", found.prepared.Origin)
		return found, nil
	}, func(found image) string { return found.prepared.Version })
}

// prepare finds or makes the image of the etcd that is asked for, once.
func (r *Runtime) prepare(ctx context.Context, asked string) (image, error) {
	return r.images.Prepare(ctx, asked, r.cfg.Etcd)
}

// AtHand implements harness.Stocked.
func (r *Runtime) AtHand(ctx context.Context, etcd string) (harness.Prepared, error) {
	etcd, err := r.images.Choose(ctx, etcd, r.cfg.Etcd)
	if err != nil {
		return harness.Prepared{}, err
	}
	ref, err := r.onEngine(ctx, etcd)
	if err != nil {
		return harness.Prepared{}, err
	}
	request := release.Request{Version: etcd, OS: r.about.os, Arch: r.about.arch, CacheDir: r.cfg.CacheDir}
	_, built := release.Cached(request)
	if ref != "" || built || !release.IsVersion(etcd) || r.hasLinked(etcd) || r.pullQuickly(ctx, etcd) {
		return r.Prepare(ctx, etcd)
	}
	return harness.Prepared{}, fmt.Errorf("%w: %s", harness.ErrNotAtHand, etcd)
}

// pullQuickly reports whether a registry has served the image of a release within seconds.
func (r *Runtime) pullQuickly(ctx context.Context, version string) bool {
	for _, name := range release.Images(version) {
		if r.pull(ctx, name, min(r.stall, quickStall)) == nil {
			return true
		}
	}
	return false
}

// prepareImage has the image print its version, which a release must have printed right.
func (r *Runtime) prepareImage(ctx context.Context, etcd string) (image, error) {
	ref, origin, err := r.findImage(ctx, etcd)
	if err != nil {
		return image{}, err
	}
	version, err := r.askImage(ctx, ref)
	if err == nil && release.IsVersion(etcd) && version != etcd {
		err = fmt.Errorf("it holds etcd %s; remove it from the engine", version)
	}
	if err != nil && strings.HasPrefix(ref, ownImages) {
		err = errors.Join(err, r.discardImage(ctx, ref))
	}
	if err != nil {
		return image{}, fmt.Errorf("%s, %s: %w", ref, origin, err)
	}
	return image{ref: ref, prepared: harness.Prepared{Version: version, Origin: origin, Engine: r.about.name}}, nil
}

// findImage takes a folder into the engine, and an image from the engine or its registry. A release is the official image if the engine has
// it, or else the linked etcd if that is the same release. Any other is pulled, and built where it cannot be pulled.
func (r *Runtime) findImage(ctx context.Context, etcd string) (ref, origin string, err error) {
	if release.IsFolder(etcd) {
		ref, err = r.loadFolder(ctx, etcd, etcd)
		return ref, etcd, err
	}
	if ref, err := r.onEngine(ctx, etcd); ref != "" || err != nil {
		return ref, "found on the engine", err
	}
	if r.hasLinked(etcd) {
		ref, err = r.loadLinked(ctx)
		return ref, r.cfg.Linked.Origin(), err
	}
	request := release.Request{Version: etcd, OS: r.about.os, Arch: r.about.arch, CacheDir: r.cfg.CacheDir, Progress: r.cfg.Progress}
	var failures []error
	if _, built := release.Cached(request); !built {
		for _, name := range imageNames(etcd) {
			err := r.pull(ctx, name, r.stall)
			if err == nil || ctx.Err() != nil {
				return name, "pulled", err
			}
			failures = append(failures, err)
		}
	}
	if !release.IsVersion(etcd) {
		return "", "", fmt.Errorf("%s is neither a version, nor a folder, nor on the engine, and %w; give one of them",
			etcd, errors.Join(failures...))
	}
	built, err := release.Build(ctx, request)
	if err != nil {
		return "", "", errors.Join(append(failures, err)...)
	}
	ref, err = r.loadFolder(ctx, filepath.Dir(built.Etcd), "etcd "+etcd)
	return ref, built.Origin(), err
}

// onEngine returns the name of the image if the engine has it.
func (r *Runtime) onEngine(ctx context.Context, etcd string) (string, error) {
	for _, name := range imageNames(etcd) {
		if _, err := r.engine.ImageInspect(ctx, name); err == nil {
			return name, nil
		} else if !isAbsent(err) {
			return "", fmt.Errorf("look for image %s: %w", name, err)
		}
	}
	return "", nil
}

func imageNames(etcd string) []string {
	if release.IsVersion(etcd) {
		return release.Images(etcd)
	}
	return []string{etcd}
}

func isAbsent(err error) bool { return cerrdefs.IsNotFound(err) }

// engineFacts tell what the engine is and for what it needs programs.
type engineFacts struct {
	name, os, arch string
	podman         bool
}

// describeEngine asks the engine, not this machine: the engine may be elsewhere, and of another architecture.
func describeEngine(ctx context.Context, engine *client.Client) (engineFacts, error) {
	v, err := engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return engineFacts{}, fmt.Errorf("ask engine for its version: %w", err)
	}
	name, podman := "docker", false
	for _, component := range v.Components {
		if strings.Contains(strings.ToLower(component.Name), "podman") {
			name, podman = "podman", true
		}
	}
	number, _, _ := strings.Cut(v.Version, "+") // what a distribution appends
	return engineFacts{name: name + " " + number, os: v.Os, arch: v.Arch, podman: podman}, nil
}

// pullStall is how long a pull may bring nothing before it is given up. A registry that is alive shows progress several times a second.
const pullStall = 10 * time.Second

// quickStall is pullStall for an image that nobody has asked for.
const quickStall = 3 * time.Second

var errStalled = errors.New("the registry sent nothing")

// pull has the engine fetch an image, unless nothing comes for the time of stall.
func (r *Runtime) pull(ctx context.Context, ref string, stall time.Duration) error {
	stop := release.Tick(r.cfg.Progress, func(elapsed time.Duration) string { return fmt.Sprintf("pulling %s, %s", ref, elapsed) })
	defer stop()
	watched, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(stall, func() { cancel(fmt.Errorf("%w for %s", errStalled, stall)) })
	defer timer.Stop()
	stream, err := r.engine.ImagePull(watched, ref, client.ImagePullOptions{})
	if err == nil {
		err = readMessages(stream, func() { timer.Reset(stall) })
	}
	if watched.Err() != nil {
		err = context.Cause(watched) // more telling than "context canceled"
	}
	if err != nil {
		return fmt.Errorf("pull %s: %w", ref, err)
	}
	return nil
}

// discardImage removes an image that may not be there, even if ctx has ended.
func (r *Runtime) discardImage(ctx context.Context, ref string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardWithin)
	defer cancel()
	if _, err := r.engine.ImageRemove(ctx, ref, client.ImageRemoveOptions{Force: true}); !isAbsent(err) {
		return err
	}
	return nil
}

// DropImages removes the images of etcd that this program has loaded into the engine, and no others. An image that a container
// still uses stays, and is an error.
func (r *Runtime) DropImages(ctx context.Context) error {
	found, err := r.engine.ImageList(ctx, client.ImageListOptions{Filters: make(client.Filters).Add("label", labelImage)})
	if err != nil {
		return fmt.Errorf("list own images: %w", err)
	}
	var failures []error
	for _, image := range found.Items {
		for _, tag := range image.RepoTags {
			if _, err := r.engine.ImageRemove(ctx, tag, client.ImageRemoveOptions{PruneChildren: true}); err != nil {
				failures = append(failures, fmt.Errorf("remove image %s: %w", tag, err))
			}
		}
	}
	return errors.Join(failures...)
}
