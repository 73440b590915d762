//go:build integration

package faultydisk

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// TestMain lets the test binary act as the file system server.
func TestMain(m *testing.M) {
	if len(os.Args) == 5 && os.Args[1] == Command {
		if err := Serve(os.Args[2], os.Args[3], os.Args[4], os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// open mounts a file system with one disk, m1. It returns the mount, its backing directory, where no faults apply, and the path
// of m1 under the mount point.
func open(t *testing.T) (m *Mount, dir, disk string) {
	t.Helper()
	if err := Unable(); err != nil {
		needs.Missing(t, "FUSE: "+err.Error())
	}
	dir = t.TempDir()
	mountPoint := t.TempDir()
	check(t, os.Mkdir(filepath.Join(dir, "m1"), 0o700))
	m, err := Open(t.Context(), os.Args[0], dir, mountPoint, "etcd-drill-test")
	check(t, err)
	t.Cleanup(func() { check(t, m.Close()) })
	return m, dir, filepath.Join(mountPoint, "m1")
}

func TestPowerLossDiscardsUnsyncedWrites(t *testing.T) {
	m, dir, disk := open(t)
	file, err := os.Create(filepath.Join(disk, "wal"))
	check(t, err)
	write := func(offset int64, text string) {
		_, err := file.WriteAt([]byte(text), offset)
		check(t, err)
	}
	write(0, "synced")
	check(t, file.Sync())
	write(2, "XX")
	write(6, " and not")
	check(t, file.Truncate(3))
	check(t, os.Rename(file.Name(), filepath.Join(disk, "renamed")))
	diskRoot, err := os.Open(disk)
	check(t, err)
	check(t, errors.Join(diskRoot.Sync(), diskRoot.Close())) // persists the new name, but not the writes
	check(t, file.Close())
	check(t, m.Set("m1", LostPower))
	text, err := os.ReadFile(filepath.Join(dir, "m1", "renamed"))
	check(t, err)
	if string(text) != "synced" {
		t.Errorf("got %q, want only the synced content", text)
	}
}

func TestPowerLossRevertsUnsyncedDirectoryChanges(t *testing.T) {
	m, dir, disk := open(t)
	sh := func(script string) {
		t.Helper()
		command := exec.CommandContext(t.Context(), "sh", "-ec", script)
		command.Dir = disk
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, output)
		}
	}
	sh(`mkdir kept kept/empty; echo old >kept/a; echo other >kept/b; ln -s a kept/link; sync kept/a kept/b`)
	before := tree(t, filepath.Join(dir, "m1"))
	sh(`echo new >kept/a; mv kept/a kept/b; rmdir kept/empty; rm kept/link; mkdir -p more/below; echo c >more/below/c; mv kept more/kept`)
	check(t, m.Set("m1", LostPower))
	if after := tree(t, filepath.Join(dir, "m1")); !maps.Equal(after, before) {
		t.Errorf("got %v, want %v", after, before)
	}
	sh(`mkdir new; echo new >kept/a; mv kept/a kept/b; sync new`)
	check(t, m.Set("m1", LostPower))
	want := map[string]string{
		"kept":       "",
		"kept/b":     "old\n",
		"kept/empty": "",
		"kept/link":  "-> a",
		"new":        "",
	}
	if after := tree(t, filepath.Join(dir, "m1")); !maps.Equal(after, want) { // the names are synced, the content is not
		t.Errorf("got %v, want %v", after, want)
	}
}

// tree returns the names and contents of everything under root.
func tree(t *testing.T, root string) map[string]string {
	t.Helper()
	entries := map[string]string{}
	check(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		name, err := filepath.Rel(root, path)
		switch {
		case err != nil:
		case entry.Type().IsRegular():
			var text []byte
			text, err = os.ReadFile(path)
			entries[name] = string(text)
		case entry.IsDir():
			entries[name] = ""
		default:
			entries[name], err = os.Readlink(path)
			entries[name] = "-> " + entries[name]
		}
		return err
	}))
	return entries
}

func TestWatchKillsProcessAtOperation(t *testing.T) {
	m, dir, disk := open(t)
	script := func(killAt int) (applied []string, killed bool) {
		t.Helper()
		check(t, m.Set("m1", Works))
		check(t, os.RemoveAll(filepath.Join(disk, "a")))
		check(t, m.Watch("m1", killAt))
		command := exec.CommandContext(t.Context(), "sh", "-c",
			"mkdir a; : >a/b; echo text >a/b; sync a/b; truncate -s 1 a/b; mv a/b a/c; rm a/c; rmdir a")
		command.Dir = disk
		command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		killed = command.Run() != nil
		ops, err := m.Watched("m1")
		check(t, err)
		for _, op := range ops {
			applied = append(applied, op.String())
		}
		return applied, killed
	}
	want := []string{"mkdir a", "create a/b", "resize a/b", "write a/b", "sync a/b", "resize a/b", "rename a/b a/c", "unlink a/c", "rmdir a"}
	if ops, killed := script(0); killed || !slices.Equal(ops, want) {
		t.Errorf("got operations %q, want %q", ops, want)
	}
	if applied, killed := script(4); !killed || !slices.Equal(applied, want[:4]) {
		t.Errorf("got killed %t after %q, want a kill after %q", killed, applied, want[:4])
	}
	if remaining := tree(t, filepath.Join(dir, "m1")); !maps.Equal(remaining, map[string]string{"a": "", "a/b": "text\n"}) {
		t.Errorf("got %v, want only the effects of the first four operations", remaining)
	}
}

func TestWatchUntilDoesNotDependOnTheNumberOfWrites(t *testing.T) {
	tests := []struct {
		name     string
		point    Point
		wantLast string
		wantOps  int
	}{
		{name: "directory change", point: Point{Anchor: Rename, Count: 1}, wantLast: "rename a b", wantOps: 6},
		{name: "write", point: Point{Anchor: Create, Count: 1, Writes: 2}, wantLast: "write a", wantOps: 3},
		{name: "fewer writes before the sync", point: Point{Anchor: Create, Count: 1, Writes: 9}, wantLast: "sync a", wantOps: 4},
		{name: "fewer syncs", point: Point{Anchor: Create, Count: 1, Syncs: 9}, wantLast: "write a", wantOps: 5},
		{name: "before the next change", point: Point{Anchor: Create, Count: 1, BeforeNextChange: true}, wantLast: "write a", wantOps: 5},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			m, _, disk := open(t)
			check(t, m.WatchUntil("m1", tt.point))
			command := exec.CommandContext(t.Context(), "sh", "-c", "exec >a; echo 1; echo 2; sync a; echo 3; mv a b; mv b c")
			command.Dir = disk
			command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			if err := command.Run(); err == nil {
				t.Error("the script was not killed")
			}
			got, err := m.StopWatching("m1")
			check(t, err)
			if !got.Killed || len(got.Operations) != tt.wantOps || got.Operations[tt.wantOps-1].String() != tt.wantLast {
				t.Errorf("got %+v, want a kill after operation %d, %q", got, tt.wantOps, tt.wantLast)
			}
		})
	}
}

func TestDiskHangsAndFails(t *testing.T) {
	m, _, disk := open(t)
	file, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	defer file.Close() //nolint:errcheck // its writes fail
	write := func() error {
		_, err := file.Write([]byte("text"))
		return err
	}
	check(t, write())
	check(t, m.Set("m1", Hangs))
	written := make(chan error, 1)
	go func() { written <- write() }()
	select {
	case err := <-written:
		t.Errorf("a write to a hanging disk returned %v, want it to block", err)
	case <-time.After(200 * time.Millisecond):
	}
	check(t, m.Set("m1", Fails))
	if err := <-written; !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v, want EIO", err)
	}
	check(t, m.Set("m1", Works))
	check(t, write())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
