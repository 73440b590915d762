package ownrecovery

import (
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
	check(t, WalkFiles(dir, func(name string) error {
		got = append(got, name)
		return nil
	}))
	if want := []string{"member/snap/1.snap", databasePath, "member/wal/0.wal"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
