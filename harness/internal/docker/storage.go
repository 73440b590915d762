package docker

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/testcluster/folder"
)

// openStorage chooses between bind mounts and volumes. Bind mounts are cheaper, and are used if the engine can access local directories.
func (s *site) openStorage(ctx context.Context, sharing Sharing) (err error) {
	if sharing == SharingVolume {
		return nil
	}
	if s.bindRoot, err = folder.Open(filepath.Join(s.run.WorkDir(), "disks")); err != nil {
		return err
	}
	if err := s.probeSharing(ctx); err != nil {
		if ctx.Err() != nil || sharing == SharingBind {
			return fmt.Errorf("bind-mount %s into a container: %w", s.bindRoot.Dir(), err)
		}
		s.runtime.cfg.Log.Info("using volumes because the container engine cannot bind-mount local directories", "reason", err)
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
