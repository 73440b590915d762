package backupdir

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func snapshot(id int) []byte {
	content := fmt.Appendf(nil, "snapshot %d", id)
	sum := sha256.Sum256(content)
	return append(content, sum[:]...)
}

// contents returns the names of the files in a directory, by their content.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	names := map[string]string{}
	paths, _ := filepath.Glob(filepath.Join(dir, "*"))
	partial, _ := filepath.Glob(filepath.Join(dir, stateDir, "*"+partSuffix))
	for _, path := range append(paths, partial...) {
		if text, err := os.ReadFile(path); err == nil {
			names[string(text)] = filepath.Base(path)
		}
	}
	return names
}

// job does what the backup command does. It fails at the change with the given number, counting from 1. If isKilled is set, it does not
// clean up after that.
type job struct {
	backup   Backup
	content  []byte
	verified bool
	failed   bool
	policy   Policy
	failAt   int
	isKilled bool
}

func (j job) run(t *testing.T, dir string) (saved, committed bool, pruning Pruning) {
	t.Helper()
	d, err := Open(t.Context(), dir, func() {})
	check(t, err)
	defer func() { check(t, d.Close()) }()
	changes := 0
	d.beforeChange = func() error {
		if changes++; changes == j.failAt || j.isKilled && j.failAt > 0 && changes > j.failAt {
			return syscall.ENOSPC
		}
		return nil
	}
	if _, err := d.SalvageInterrupted(time.Now(), time.Hour); err != nil {
		return false, false, pruning
	}
	if err := d.Expect(Backup{Source: j.backup.Source}); err != nil {
		return false, false, pruning
	}
	defer d.Salvage(j.failed) //nolint:errcheck // the directory's content is checked instead
	check(t, os.WriteFile(d.Partial(), j.content, 0o600))
	if !j.verified {
		return true, false, pruning
	}
	if _, err := d.Commit(j.backup); err != nil {
		return true, false, pruning
	}
	pruning, _ = d.Prune(j.backup.Source, j.policy)
	return true, true, pruning
}

func TestPolicy(t *testing.T) {
	hours := []int{0, 1, 24, 25, 26, 96, 97} // days 1, 2 and 5
	for policy, want := range map[Policy]string{
		{}:                  "0 1 24 25 26 96 97",
		{Last: 2}:           "96 97",
		{Daily: 2}:          "26 97",
		{Last: 2, Daily: 3}: "1 26 96 97",
		{Daily: 4}:          "0 1 26 97",
	} {
		dir := t.TempDir()
		for _, hour := range hours {
			job{backup: Backup{Time: time.Unix(int64(hour)*3600, 0)}, content: snapshot(hour), verified: true, policy: policy}.run(t, dir)
		}
		kept := slices.DeleteFunc(slices.Clone(hours), func(hour int) bool { return contents(t, dir)[string(snapshot(hour))] == "" })
		if got := strings.Trim(fmt.Sprint(kept), "[]"); got != want {
			t.Errorf("%+v keeps %s, want %s", policy, got, want)
		}
	}
}

func TestIncompleteSnapshotIsRemoved(t *testing.T) {
	dir := t.TempDir()
	job{content: snapshot(1)[1:]}.run(t, dir)
	if files := contents(t, dir); len(files) > 0 {
		t.Errorf("got %q", files)
	}
}

func TestSecondJobWaits(t *testing.T) {
	dir := t.TempDir()
	first, err := Open(t.Context(), dir, func() {})
	check(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := Open(ctx, dir, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v while the directory is locked", err)
	}
	second, err := Open(t.Context(), dir, func() { check(t, first.Close()) })
	check(t, err)
	check(t, second.Close())
}
