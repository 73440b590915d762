//go:build integration && nightly

package release

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// testVersion is a release that other tests also build, so most of it is in Go's build cache.
const testVersion = "3.6.16"

func TestConcurrentBuildsCompileOnce(t *testing.T) {
	seen := &recorder{}
	dir := t.TempDir()
	var group sync.WaitGroup
	for range 2 {
		group.Go(func() {
			built, err := Build(t.Context(), Request{Version: testVersion, CacheDir: dir, Progress: seen.progress})
			if err != nil || built.Version != testVersion || filepath.Dir(built.Etcdutl) != filepath.Dir(built.Etcd) {
				t.Errorf("got %+v, %v, want the requested version in one directory", built, err)
			}
		})
	}
	group.Wait()
	built, ok := Cached(Request{Version: testVersion, CacheDir: dir})
	if !ok {
		t.Fatal("nothing is in the cache")
	}
	for _, call := range [][]string{{built.Etcd, "--version"}, {built.Etcdutl, "version"}, {built.Etcdctl, "version"}} {
		printed, err := exec.CommandContext(t.Context(), call[0], call[1:]...).Output()
		if version, _ := ParseVersion(string(printed)); version != testVersion {
			t.Errorf("%s: got %q, %v, want the requested version", call, printed, err)
		}
	}
	if !seen.mentions("building etcd "+testVersion+" from module source: ") || !seen.mentions("waiting for another run to release") {
		t.Errorf("got progress %q, want both a build and a wait", seen.lines)
	}
	checkCacheContents(t, dir, "etcd-"+testVersion+"-"+runtime.GOOS+"-"+runtime.GOARCH)
	if err := os.Truncate(built.Etcdctl, 0); err != nil {
		t.Fatal(err)
	}
	if _, ok := Cached(Request{Version: testVersion, CacheDir: dir}); ok {
		t.Error("an empty binary counts as cached")
	}
}

func TestCancelledBuildLeavesNothing(t *testing.T) {
	t.Setenv("GOCACHE", filepath.Join(t.TempDir(), "gocache")) // a cold cache, so that there is something to interrupt
	dir := t.TempDir()
	stop := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	_, err := Build(ctx, Request{
		CacheDir: dir,
		Progress: func(line string) {
			if strings.HasPrefix(line, "building") && !strings.Contains(line, ": 0 steps") {
				cancel(stop)
			}
		},
	})
	if !errors.Is(err, stop) {
		t.Fatalf("got %v, want the cancellation cause", err)
	}
	checkCacheContents(t, dir, "")
	// A surviving compiler has the staging directory, which is inside the cache directory, on its command line.
	condition := await.Condition{Name: "the compilers to exit"}
	if err := await.Until(t.Context(), condition, func(context.Context) error {
		if running := processesMentioning(t, dir); len(running) > 0 {
			return fmt.Errorf("still running: %s", running)
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}

// processesMentioning returns the command lines that contain dir. On systems without /proc, it returns nothing.
func processesMentioning(t *testing.T, dir string) []string {
	t.Helper()
	lines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, path := range lines {
		raw, err := os.ReadFile(path)
		if err == nil && strings.Contains(string(raw), dir) {
			found = append(found, strings.ReplaceAll(string(raw), "\x00", " "))
		}
	}
	return found
}
