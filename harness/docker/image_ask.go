package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// askWithin is how long an image may take to print its version. An engine under load can take seconds to start a container.
const askWithin = time.Minute

// askImage returns the version that the image's etcd prints, and so must the program that restores its snapshots. An image ID names
// content, so the version is kept in the cache folder and not asked again.
func (r *Runtime) askImage(ctx context.Context, ref string) (string, error) {
	found, err := r.engine.ImageInspect(ctx, ref)
	if err != nil {
		return "", err
	}
	path := filepath.Join(r.cfg.CacheDir, "asked", strings.ReplaceAll(found.ID, ":", "-"))
	if known, err := os.ReadFile(path); err == nil && len(known) > 0 {
		return string(known), nil
	}
	stop := release.Tick(r.cfg.Progress, func(elapsed time.Duration) string {
		return fmt.Sprintf("asking the image for its version, %s", elapsed)
	})
	defer stop()
	ctx, cancel := context.WithTimeoutCause(ctx, askWithin, fmt.Errorf("no answer within %s", askWithin))
	defer cancel()
	version, err := release.AskVersion(func(program, arg string) (string, error) { return r.askProgram(ctx, found.ID, program, arg) })
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	temp := path + "." + rand.Text() // renamed, so that nobody reads half a version
	return version, errors.Join(os.WriteFile(temp, []byte(version), 0o600), os.Rename(temp, path))
}

// askProgram runs a program in a container without network, privileges or anything to write to. A runtime is prepared before its run opens,
// so the container carries the ID of a run of its own, by which clean finds it if this program dies.
func (r *Runtime) askProgram(ctx context.Context, image, program, arg string) (string, error) {
	run := harness.NewRunID()
	printed, err := r.runOnce(ctx, "etcd-drill-"+run+"-version", &container.Config{
		Image: image, Entrypoint: []string{program}, Cmd: []string{arg}, Labels: map[string]string{labelRun: run},
	}, &container.HostConfig{
		NetworkMode: "none", ReadonlyRootfs: true, CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"},
	})
	return string(printed), err
}
