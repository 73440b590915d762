package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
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

// maxImageAge is how long an unused image remains. It counts from the last use if this cache directory has the image's lease, and from the
// import otherwise. A disposable CI job has its own cache directory, so no later run finds its leases.
const maxImageAge = 7 * 24 * time.Hour

// importedTag matches the names that every release has given to its images. Podman adds a registry. An image that a user has derived from
// one of them inherits labelImage, but has a different name.
var importedTag = regexp.MustCompile(`^(localhost/|docker\.io/)?etcd-drill/(etcd|program|empty):`)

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

// importedImage is one name of an image that etcd-drill has imported.
type importedImage struct {
	ref   string
	id    string
	lease string // empty if the image belongs to a different cache directory
	// lastUsed is the time of the import if there is no lease.
	lastUsed time.Time
}

// importedImages returns the images that any release of etcd-drill has imported into the engine, with the most recently used one first.
func (r *Runtime) importedImages(ctx context.Context) ([]importedImage, error) {
	found, err := r.engine.ImageList(ctx, client.ImageListOptions{Filters: make(client.Filters).Add("label", labelImage)})
	if err != nil {
		return nil, fmt.Errorf("list imported images: %w", err)
	}
	var images []importedImage
	for _, item := range found.Items {
		image := importedImage{id: item.ID, lastUsed: time.Unix(item.Created, 0)}
		lease := r.leasePath(item.Labels[labelImage])
		if info, err := os.Stat(lease); err == nil {
			image.lease = lease
			image.lastUsed = info.ModTime()
		}
		for _, tag := range item.RepoTags {
			if importedTag.MatchString(tag) {
				image.ref = tag
				images = append(images, image)
			}
		}
	}
	slices.SortFunc(images, func(a, b importedImage) int { return b.lastUsed.Compare(a.lastUsed) })
	return images, nil
}

// pruneImages removes the imported images that are older than maxImageAge, and this cache directory's images except for the most recently
// used ones. Images that are in use remain.
func (r *Runtime) pruneImages(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	images, err := r.importedImages(ctx)
	leased := 0
	for _, image := range images {
		if image.lease != "" {
			leased++
		}
		isSurplus := image.lease != "" && leased > keptImages
		if isSurplus || time.Since(image.lastUsed) > maxImageAge {
			err = errors.Join(err, r.removeUnused(ctx, image))
		}
	}
	return err
}

// removeUnused removes an image, unless a container uses it. It fails if a Runtime with this cache directory uses the image.
func (r *Runtime) removeUnused(ctx context.Context, old importedImage) (err error) {
	if old.lease != "" {
		file, openErr := os.OpenFile(old.lease, os.O_RDWR, 0)
		if openErr != nil {
			return openErr
		}
		defer func() { err = errors.Join(err, file.Close()) }()
		if err := filelock.Try(file); err != nil {
			return err
		}
	}
	// The engine itself protects only the last name of an image that a container uses.
	id := strings.TrimPrefix(old.id, "sha256:") // Podman matches only a bare ID, and Docker accepts both forms
	users, err := r.engine.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: make(client.Filters).Add("ancestor", id)})
	if err != nil || len(users.Items) > 0 {
		return err
	}
	_, err = r.engine.ImageRemove(ctx, old.ref, client.ImageRemoveOptions{PruneChildren: true})
	return err
}
