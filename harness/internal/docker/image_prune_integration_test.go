//go:build integration

package docker

import (
	"context"
	"slices"
	"strconv"
	"testing"
)

func TestOnlyRecentAndNeededImagesRemain(t *testing.T) {
	t.Parallel()
	open := func(cacheDir string) *Runtime {
		r, err := New(t.Context(), Config{CacheDir: cacheDir})
		NeedEngine(t, err)
		t.Cleanup(func() { check(t, r.Close()) })
		return r
	}
	cacheDir := t.TempDir()
	active := open(cacheDir)
	load := func(r *Runtime, edit int) string {
		ref, err := r.loadDir(t.Context(), fakeBinaries(t, t.TempDir(), binariesOf(strconv.Itoa(edit))), "a test")
		check(t, err)
		t.Cleanup(func() { check(t, active.discardImage(context.Background(), ref)) })
		return ref
	}
	refs := map[int]string{0: load(active, 0)}
	foreign := load(open(t.TempDir()), 2)
	for _, edit := range []int{1, 2, 3, 1, 4, 5} {
		r := open(cacheDir)
		refs[edit] = load(r, edit)
		check(t, r.Close())
	}
	for edit, ref := range refs {
		_, err := active.engine.ImageInspect(t.Context(), ref)
		if want := slices.Contains([]int{0, 1, 4, 5}, edit); (err == nil) != want {
			t.Errorf("the image of edit %d: got %v, want it to remain: %t", edit, err, want)
		}
	}
	if _, err := active.engine.ImageInspect(t.Context(), foreign); err != nil {
		t.Errorf("the image of a run with a different cache directory: %v", err)
	}
}
