package docker

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
)

// keptImages is the number of imported images that remain after an import, unless more are in use. Every edit of a test and every new
// build of etcd yields a new image.
const keptImages = 3

// imageLeases keeps the images that a Runtime has used from being pruned, even while they have no container.
//
// Each imported image has a lease file in the cache directory. A Runtime holds a shared lock on it, and its modification time is the time
// of the last use. The empty file is never removed, because another process may be waiting for the lock.
type imageLeases struct {
	mu    sync.Mutex
	files []*os.File
}

func (r *Runtime) leasePath(digest string) string {
	return filepath.Join(r.cfg.CacheDir, "image-"+filepath.Base(digest)+".lease")
}

// acquire locks a lease file until release is called. If the image is being removed, it waits for that.
func (l *imageLeases) acquire(path string) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files = append(l.files, file)
	return errors.Join(filelock.Share(file), os.Chtimes(path, time.Time{}, time.Now()))
}

func (l *imageLeases) release() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, file := range l.files {
		err = errors.Join(err, file.Close())
	}
	l.files = nil
	return err
}

// leasedImage is an imported image that belongs to this cache directory.
type leasedImage struct {
	ref      string
	lease    string
	lastUsed time.Time
}

// pruneImages removes this cache directory's images, except for the most recently used ones and those that are in use.
func (r *Runtime) pruneImages(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	found, err := r.engine.ImageList(ctx, client.ImageListOptions{Filters: make(client.Filters).Add("label", labelImage)})
	if err != nil {
		return err
	}
	var images []leasedImage
	for _, item := range found.Items {
		digest := item.Labels[labelImage]
		info, err := os.Stat(r.leasePath(digest))
		for _, tag := range item.RepoTags {
			if err == nil && strings.HasSuffix(tag, ":"+digest) { // any other tag is the user's
				images = append(images, leasedImage{ref: tag, lease: r.leasePath(digest), lastUsed: info.ModTime()})
			}
		}
	}
	slices.SortFunc(images, func(a, b leasedImage) int { return b.lastUsed.Compare(a.lastUsed) })
	for _, old := range images[min(keptImages, len(images)):] {
		err = errors.Join(err, r.removeUnused(ctx, old))
	}
	return err
}

// removeUnused removes an image. It fails if a Runtime or a container uses the image.
func (r *Runtime) removeUnused(ctx context.Context, old leasedImage) error {
	file, err := os.OpenFile(old.lease, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	if err = filelock.Try(file); err == nil {
		_, err = r.engine.ImageRemove(ctx, old.ref, client.ImageRemoveOptions{PruneChildren: true})
	}
	return errors.Join(err, file.Close())
}
