package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// ours, locks and foreign list the contents of the test cache. A trailing slash marks a directory.
func ours() []string {
	return []string{
		"etcd-3.7.3-linux-amd64/etcd", "etcd-3.7.3-linux-amd64/etcdctl", "etcd-3.7.3-linux-amd64/etcdutl",
		"etcd-3.6.0-rc.5-linux-arm64/etcd",
		".staging-etcd-3.7.3-linux-amd64/go.mod",
		"asked/sha256-" + strings.Repeat("0a", 32),
		"datasets/1048576-value1024.db", "datasets/.making-77/db",
	}
}

func locks() []string {
	return []string{"etcd-3.7.3-linux-amd64.lock", "image-0a1b2c3d.lock"}
}

func foreign() []string {
	return []string{
		"thesis.tex", "photos/cat.jpg", "etcd-v3.5.9-linux-amd64/etcd", "etcd-3.6.0-linux-arm64/notes", "datasets/mine.db",
		"asked/answer.txt", "etcd", "lock",
	}
}

func fill(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// filesIn lists the files of a tree in order.
func filesIn(t *testing.T, dir string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			name, _ := filepath.Rel(dir, path) // the path begins with dir
			files = append(files, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(files)
	return files
}

func sorted(names ...string) []string {
	slices.Sort(names)
	return names
}

func TestCleanCacheKeepsOtherFiles(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir, slices.Concat(ours(), locks(), foreign())...)
	counted, err := cleanCache(dir, true)
	if err != nil || len(filesIn(t, dir)) != len(slices.Concat(ours(), locks(), foreign())) {
		t.Fatalf("a dry run left %q, %v", filesIn(t, dir), err)
	}
	removed, err := cleanCache(dir, false)
	if err != nil || removed != counted || removed != len(ours()) {
		t.Errorf("removed %d, in a dry run %d, want %d, %v", removed, counted, len(ours()), err)
	}
	if got, want := filesIn(t, dir), sorted(slices.Concat(locks(), foreign())...); !slices.Equal(got, want) {
		t.Errorf("left are %q, want %q", got, want)
	}
	if _, err := os.Stat(filepath.Join(dir, "etcd-3.7.3-linux-amd64")); err == nil {
		t.Error("the empty folder of a build stays")
	}
}

func TestCleanCacheFailsWhileLocked(t *testing.T) {
	for _, held := range locks() {
		t.Run(held, func(t *testing.T) {
			dir := t.TempDir()
			fill(t, dir, slices.Concat(ours(), locks())...)
			lock, err := os.Open(filepath.Join(dir, held))
			if err != nil {
				t.Fatal(err)
			}
			defer lock.Close() //nolint:errcheck // releases the lock
			if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
				t.Fatal(err)
			}
			if _, err := cleanCache(dir, false); !errors.Is(err, errCacheInUse) {
				t.Errorf("got %v", err)
			}
			if got := len(filesIn(t, dir)); got != len(ours())+len(locks()) {
				t.Errorf("%d files are left, want %v", got, len(ours())+len(locks()))
			}
		})
	}
}

func TestCleanMissingCache(t *testing.T) {
	if removed, err := cleanCache(filepath.Join(t.TempDir(), "none"), false); err != nil || removed != 0 {
		t.Errorf("%d removed, %v, want 0", removed, err)
	}
}
