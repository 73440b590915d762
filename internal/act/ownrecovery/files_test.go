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

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestWithoutBump(t *testing.T) {
	before := recovery.Source{LastRecord: 48, RestorePoint: 50}
	after := recovery.Source{LastRecord: 60, RestorePoint: 60}
	for name, c := range map[string]struct{ from, to, last, records, wantRevision, wantBump int64 }{
		"no bump":                       {last: 55, records: 60, wantRevision: 55},
		"as asked":                      {from: 55, to: 1055, last: 1055, records: 60, wantRevision: 55, wantBump: 1000},
		"slightly larger":               {from: 55, to: 1057, last: 1057, records: 60, wantRevision: 55, wantBump: 1002},
		"deletions compacted before":    {from: 48, to: 1048, last: 1048, records: 11, wantRevision: 50, wantBump: 1000},
		"deletions compacted afterward": {from: 53, to: 1055, last: 1055, records: 11, wantRevision: 55, wantBump: 1000},
		"writes after the bump":         {from: 55, to: 1055, last: 1056, records: 60, wantRevision: 1056},
	} {
		restored := recovery.Source{BumpedFrom: c.from, BumpedTo: c.to, LastRecord: c.last, RestorePoint: c.last, Records: c.records, Keys: 10}
		if got, bump := WithoutBump(restored, before, after, 1000); got.RestorePoint != c.wantRevision || int64(bump) != c.wantBump {
			t.Errorf("%s: got revision %d and the bump %d, want %d and %d", name, got.RestorePoint, bump, c.wantRevision, c.wantBump)
		}
	}
}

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
