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

	"github.com/etcd-drill/etcd-drill/harness/folder"
)

// openStorage decides where disks lie. Folders of this machine are cheapest, and are taken if the engine sees them.
func (s *site) openStorage(ctx context.Context, sharing Sharing) (err error) {
	if sharing == SharingVolume {
		return nil
	}
	if s.folders, err = folder.Open(filepath.Join(s.run.WorkDir(), "disks")); err != nil {
		return err
	}
	if err := s.probeSharing(ctx); err != nil {
		if ctx.Err() != nil || sharing == SharingBind {
			return fmt.Errorf("share %s with the engine: %w", s.folders.Dir(), err)
		}
		s.runtime.cfg.Log.Info("folders are not shared with the engine, using volumes", "reason", err)
		s.folders = nil
	}
	return nil
}

// probeSharing writes a random word into the folder of disks and reads it through the engine. A bind mount of a folder that
// the engine's machine lacks is an error; one that exists there too but is another folder shows another content.
func (s *site) probeSharing(ctx context.Context) (err error) {
	if s.runtime.has("userns") {
		return errors.New("the engine maps user IDs (userns-remap), so the members' files would belong to another user")
	}
	const name = "shared"
	word := rand.Text()
	if err := os.WriteFile(filepath.Join(s.folders.Dir(), name), []byte(word), 0o600); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(filepath.Join(s.folders.Dir(), name))) }()
	probeName := s.name("_probe")
	defer func() { err = errors.Join(err, s.runtime.discard(ctx, probeName)) }()
	probe, err := s.create(ctx, containerSpec{
		name:    probeName,
		labels:  s.labels(),
		mounts:  []mount.Mount{{Type: mount.TypeBind, Source: s.folders.Dir(), Target: diskMount, ReadOnly: true}},
		offline: true,
	})
	if err != nil {
		return err
	}
	read := sha256.New() // another folder can have a file of any size
	err = s.runtime.copyOut(ctx, probe.GetContainerID(), diskMount+"/"+name, read)
	if err == nil && [sha256.Size]byte(read.Sum(nil)) != sha256.Sum256([]byte(word)) {
		err = errors.New("the engine sees another folder under this path")
	}
	return err
}

// discardWithin bounds a removal that no cancellation reaches.
const discardWithin = 20 * time.Second

// discard removes a container that may not be there: an interrupted request can have made it all the same.
func (r *Runtime) discard(ctx context.Context, container string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardWithin)
	defer cancel()
	_, err := r.engine.ContainerRemove(ctx, container, client.ContainerRemoveOptions{Force: true})
	if err != nil && !isAbsent(err) {
		return fmt.Errorf("remove container %s: %w", container, err)
	}
	return nil
}
