package ownrecovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

func TestWalkFilesFollowsLinkedDirectories(t *testing.T) {
	dir := newRestored(t).DataDir
	for i, name := range []string{"member/wal", "member", "."} {
		moved := dir + strconv.Itoa(i)
		check(t, os.Rename(filepath.Join(dir, name), moved))
		check(t, os.Symlink(moved, filepath.Join(dir, name)))
	}
	check(t, os.Symlink(dir, filepath.Join(dir, "member/wal/loop")))
	check(t, os.Symlink("missing", filepath.Join(dir, "dangling")))
	var got []string
	check(t, WalkFiles(t.Context(), dir, func(name string) error {
		got = append(got, name)
		return nil
	}))
	if want := []string{"member/snap/1.snap", databasePath, "member/wal/0.wal"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWalkFilesStops(t *testing.T) {
	dir := t.TempDir()
	for level := range 3 { // 50 links on each level lead to 125,000 paths
		check(t, os.Mkdir(filepath.Join(dir, fmt.Sprint(level)), 0o700))
		for link := range 50 {
			check(t, os.Symlink(fmt.Sprint("../", level+1), filepath.Join(dir, fmt.Sprint(level, "/", link))))
		}
	}
	check(t, os.WriteFile(filepath.Join(dir, "3"), nil, 0o600))
	visit := func(name string) error { return errors.New("visited " + name) }
	if err := WalkFiles(t.Context(), filepath.Join(dir, "0"), visit); !errors.Is(err, ErrTooManyFiles) {
		t.Errorf("got %v, want %v", err, ErrTooManyFiles)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := WalkFiles(ctx, filepath.Join(dir, "2"), visit); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
