package docker

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/testcluster/folder"
)

// openStorage chooses between bind mounts and volumes. Bind mounts are cheaper, and are used if members can write to local directories.
func (s *site) openStorage(ctx context.Context, sharing Sharing) (err error) {
	if sharing == SharingVolume {
		return nil
	}
	if s.bindRoot, err = folder.Open(filepath.Join(s.run.WorkDir(), "disks")); err != nil {
		return err
	}
	if err = s.probeSharing(ctx); err == nil {
		err = s.probeWriting(ctx)
	}
	if err != nil {
		if ctx.Err() != nil || sharing == SharingBind {
			return fmt.Errorf("bind-mount %s into a container: %w", s.bindRoot.Dir(), err)
		}
		s.runtime.cfg.Log.Info("using volumes because containers cannot write to local directories", "reason", err)
		s.bindRoot = nil
		return nil
	}
	return os.MkdirAll(s.execDir(), 0o700)
}

// probeSharing verifies that the engine can access the disk directory, by writing a random token there and reading it back through a
// container. The bind mount fails if the path does not exist on the engine's host, and the content differs if it is a different directory.
func (s *site) probeSharing(ctx context.Context) (err error) {
	if s.runtime.hasSecurityOption("userns") {
		return errors.New("the engine maps user IDs (userns-remap), so the members' files would belong to another user")
	}
	const name = "shared"
	token := rand.Text()
	if err := os.WriteFile(filepath.Join(s.bindRoot.Dir(), name), []byte(token), 0o600); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(filepath.Join(s.bindRoot.Dir(), name))) }()
	probeName := s.name("_probe")
	defer func() { err = errors.Join(err, s.runtime.discard(ctx, probeName)) }()
	probe, err := s.create(ctx, containerSpec{
		name:    probeName,
		labels:  s.labels(),
		mounts:  []mount.Mount{{Type: mount.TypeBind, Source: s.bindRoot.Dir(), Target: diskMount, ReadOnly: true}},
		offline: true,
	})
	if err != nil {
		return err
	}
	digest := sha256.New() // a different directory could contain a file of any size
	err = s.runtime.copyOut(ctx, probe.GetContainerID(), diskMount+"/"+name, digest)
	if err == nil && [sha256.Size]byte(digest.Sum(nil)) != sha256.Sum256([]byte(token)) {
		err = errors.New("the path refers to a different directory on the engine's host")
	}
	return err
}

// probeWriting verifies that a container with the members' user can write to the disk directory. The engine itself reads it as root, even
// if it maps the containers' users, as Docker Desktop for Linux does, or shares it read-only, as Lima does. Starting a container is slow,
// so a success is cached for the engine, the user and the top-level directory.
func (s *site) probeWriting(ctx context.Context) (err error) {
	top, _, _ := strings.Cut(strings.TrimPrefix(s.bindRoot.Dir(), "/"), "/")
	key := sha256.Sum256(fmt.Appendln(nil, s.runtime.Engine(), s.runtime.info.SecurityOptions, s.user(), top))
	cached := filepath.Join(s.runtime.cfg.CacheDir, "asked", fmt.Sprintf("writes-%x", key))
	if _, err := os.Stat(cached); err == nil {
		return nil
	}
	const name = "written"
	spec := containerSpec{
		name:   s.name("_probe.write"),
		labels: s.labels(),
		mounts: []mount.Mount{{Type: mount.TypeBind, Source: s.bindRoot.Dir(), Target: diskMount}},
		// An image may have no other binary. etcd opens its log, and then rejects the interval (Validate in server/embed/config.go).
		args:    []string{"--logger=zap", "--log-outputs=" + diskMount + "/" + name, "--heartbeat-interval=0"},
		offline: true,
	}
	defer func() { err = errors.Join(err, s.runtime.discard(ctx, spec.name)) }()
	probe, err := s.create(ctx, spec)
	if err != nil {
		return err
	}
	ranErr := s.runtime.startAndWait(ctx, probe.GetContainerID(), io.Discard)
	if os.Remove(filepath.Join(s.bindRoot.Dir(), name)) != nil {
		return errors.Join(fmt.Errorf("a container with the user %s cannot write there", s.user()), ranErr)
	}
	if err := os.MkdirAll(filepath.Dir(cached), 0o700); err != nil {
		return err
	}
	return os.WriteFile(cached, nil, 0o600)
}

// removeTimeout limits cleanup requests, which ignore cancellation.
const removeTimeout = 20 * time.Second

// discard removes a container and its anonymous volumes if it exists, even if ctx is done. An interrupted create request may or may not
// have created it.
func (r *Runtime) discard(ctx context.Context, container string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	_, err := r.engine.ContainerRemove(ctx, container, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err != nil && !isNotFound(err) {
		return fmt.Errorf("remove container %s: %w", container, err)
	}
	return nil
}
