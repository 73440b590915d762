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

// cachedFiles, lockFiles and otherFiles list the contents of the test cache.
func cachedFiles() []string {
	return []string{
		"etcd-3.7.3-linux-amd64/etcd", "etcd-3.7.3-linux-amd64/etcdctl", "etcd-3.7.3-linux-amd64/etcdutl",
		"etcd-3.6.0-rc.5-linux-arm64/etcd",
		".staging-etcd-3.7.3-linux-amd64/go.mod",
		"asked/sha256-" + strings.Repeat("0a", 32),
		"datasets/1048576-value1024.db", "datasets/.making-77/db",
	}
}

func lockFiles() []string {
	return []string{"etcd-3.7.3-linux-amd64.lock", "image-0a1b2c3d.lock"}
}

func otherFiles() []string {
	return []string{
		"thesis.tex", "photos/cat.jpg", "etcd-v3.5.9-linux-amd64/etcd", "etcd-3.6.0-linux-arm64/notes", "datasets/mine.db",
		"asked/answer.txt", "etcd", "lock",
	}
}

func createFiles(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// filesIn returns the sorted relative paths of all files under dir.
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

// This test is serial, because a child that a parallel test is starting would briefly inherit the dry run's locks.
func TestCleanCacheKeepsOtherFiles(t *testing.T) {
	dir := t.TempDir()
	createFiles(t, dir, slices.Concat(cachedFiles(), lockFiles(), otherFiles())...)
	counted, err := cleanCache(dir, true)
	if err != nil || len(filesIn(t, dir)) != len(slices.Concat(cachedFiles(), lockFiles(), otherFiles())) {
		t.Fatalf("after a dry run: got files %q and error %v, want all files and no error", filesIn(t, dir), err)
	}
	removed, err := cleanCache(dir, false)
	if err != nil || removed != counted || removed != len(cachedFiles()) {
		t.Errorf("got %d removed and %d counted in the dry run, want %d for both (error: %v)", removed, counted, len(cachedFiles()), err)
	}
	if got, want := filesIn(t, dir), sorted(slices.Concat(lockFiles(), otherFiles())...); !slices.Equal(got, want) {
		t.Errorf("got remaining files %q, want %q", got, want)
	}
	if _, err := os.Stat(filepath.Join(dir, "etcd-3.7.3-linux-amd64")); err == nil {
		t.Error("the empty build directory was not removed")
	}
}

func TestCleanCacheFailsWhileLocked(t *testing.T) {
	for _, held := range lockFiles() {
		t.Run(held, func(t *testing.T) {
			dir := t.TempDir()
			createFiles(t, dir, slices.Concat(cachedFiles(), lockFiles())...)
			lock, err := os.Open(filepath.Join(dir, held))
			if err != nil {
				t.Fatal(err)
			}
			defer lock.Close() //nolint:errcheck // releases the lock
			if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
				t.Fatal(err)
			}
			if _, err := cleanCache(dir, false); !errors.Is(err, errCacheInUse) {
				t.Errorf("got %v, want errCacheInUse", err)
			}
			if got := len(filesIn(t, dir)); got != len(cachedFiles())+len(lockFiles()) {
				t.Errorf("got %d remaining files, want %v", got, len(cachedFiles())+len(lockFiles()))
			}
		})
	}
}

func TestCleanMissingCache(t *testing.T) {
	if removed, err := cleanCache(filepath.Join(t.TempDir(), "none"), false); err != nil || removed != 0 {
		t.Errorf("got %d, %v; want 0, nil", removed, err)
	}
}
