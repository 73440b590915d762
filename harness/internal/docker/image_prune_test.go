package docker

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

// listedImage is an image with labelImage on a fake engine. The real engine cannot create old images, and other runs may share it.
type listedImage struct {
	tag          string
	days         int // since the import
	hasContainer bool
}

// runtimeWithImages returns a runtime whose engine lists the images, and a function that returns the removed tags.
func runtimeWithImages(t *testing.T, images []listedImage) (*Runtime, func() []string) {
	t.Helper()
	removed := make(chan string, len(images))
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1.41/images/json", func(w http.ResponseWriter, _ *http.Request) {
		var items []map[string]any
		for _, image := range images {
			_, digest, _ := strings.Cut(image.tag, ":")
			items = append(items, map[string]any{
				"Id":       "sha256:id-" + digest,
				"RepoTags": []string{image.tag},
				"Labels":   map[string]string{labelImage: digest},
				"Created":  time.Now().AddDate(0, 0, -image.days).Unix(),
			})
		}
		reply(w, items)
	})
	mux.HandleFunc("GET /v1.41/containers/json", func(w http.ResponseWriter, r *http.Request) {
		containers := []struct{}{}
		for _, image := range images {
			if _, digest, _ := strings.Cut(image.tag, ":"); image.hasContainer && strings.Contains(r.FormValue("filters"), `"id-`+digest) {
				containers = append(containers, struct{}{})
			}
		}
		reply(w, containers)
	})
	mux.HandleFunc("DELETE /v1.41/images/{tag...}", func(w http.ResponseWriter, r *http.Request) {
		removed <- r.PathValue("tag")
		reply(w, []any{})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	api, err := client.New(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	check(t, err)
	r := &Runtime{cfg: Config{CacheDir: t.TempDir()}, engine: api}
	t.Cleanup(func() { check(t, r.Close()) })
	return r, func() (tags []string) {
		for len(removed) > 0 {
			tags = append(tags, <-removed)
		}
		return slices.Sorted(slices.Values(tags))
	}
}

func TestOldImagesOfOtherJobsArePruned(t *testing.T) {
	r, removed := runtimeWithImages(t, []listedImage{
		{tag: "etcd-drill/etcd:old", days: 8},
		{tag: "localhost/etcd-drill/program:podman", days: 8},
		{tag: "etcd-drill/etcd:3.7.3", days: 90}, // an earlier form of the tag
		{tag: "etcd-drill/etcd:recent", days: 6},
		{tag: "etcd-drill/etcd:container", days: 8, hasContainer: true},
		{tag: "etcd-drill/etcd:used-today", days: 8},
		{tag: "etcd-drill/etcd:long-run", days: 9},
		{tag: "team/etcd:derived", days: 8},
		{tag: "r.example/etcd-drill/etcd:pushed", days: 8},
	})
	check(t, os.WriteFile(r.leasePath("used-today"), nil, 0o600))
	check(t, r.leases.acquire(r.leasePath("long-run")))
	check(t, os.Chtimes(r.leasePath("long-run"), time.Time{}, time.Now().AddDate(0, 0, -9)))
	_ = r.pruneImages(t.Context()) // reports the locked lease
	want := []string{"etcd-drill/etcd:3.7.3", "etcd-drill/etcd:old", "localhost/etcd-drill/program:podman"}
	if got := removed(); !slices.Equal(got, want) {
		t.Errorf("removed %q, want %q", got, want)
	}
}

func TestDropImagesRemovesOnlyImportedImages(t *testing.T) {
	want := []string{"etcd-drill/empty:run", "etcd-drill/etcd:3.7.3", "etcd-drill/program:digest"}
	r, removed := runtimeWithImages(t, []listedImage{{tag: want[0]}, {tag: want[1]}, {tag: want[2]}, {tag: "team/etcd:derived"}})
	check(t, r.DropImages(t.Context()))
	if got := removed(); !slices.Equal(got, want) {
		t.Errorf("removed %q, want %q", got, want)
	}
}
