package docker

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

const (
	gcr  = "gcr.io/etcd-development/etcd:v3.7.5"
	quay = "quay.io/coreos/etcd:v3.7.5"
	k8s  = "registry.k8s.io/etcd:v3.7.5"
)

// runtimeOn returns a runtime for the fake engine. PATH is emptied, so that it cannot build etcd.
func runtimeOn(t *testing.T, api *client.Client, etcd string) *Runtime {
	t.Helper()
	t.Setenv("PATH", t.TempDir())
	cfg := Config{Etcd: etcd, CacheDir: t.TempDir()}
	check(t, applyDefaults(&cfg))
	facts, err := describeEngine(t.Context(), api)
	check(t, err)
	r := &Runtime{cfg: cfg, engine: api, facts: facts, stall: 2 * time.Second}
	r.images = r.newStock()
	return r
}

// fakeBinaries writes placeholder binaries to dir. The fake engine treats their content as the version that they print.
func fakeBinaries(t *testing.T, dir string, binaries map[string]string) string {
	t.Helper()
	check(t, os.MkdirAll(dir, 0o700))
	for name, version := range binaries {
		check(t, subprocess.WriteProgram(filepath.Join(dir, name), []byte(version), 0o700))
	}
	return dir
}

func TestDirectoryIsImportedOnceForAllUsers(t *testing.T) {
	engine, api := newImageEngine(t)
	r := runtimeOn(t, api, "")
	var first image
	for i := range 3 {
		dir := fakeBinaries(t, t.TempDir(), binariesOf([]string{"3.7.5", "3.7.5", "3.8.0-dev"}[i]))
		found, err := r.prepare(t.Context(), dir)
		check(t, err)
		if i == 0 {
			first = found
		}
		if same := found.ref == first.ref; same != (i < 2) {
			t.Errorf("directory %d: got image %s (first image: %s), want equal names only for equal content", i, found.ref, first.ref)
		}
	}
	if got := engine.recordedCalls(); len(got) != 6 { // two imports with two version checks each; versions are cached
		t.Errorf("got engine calls %q, want 6", got)
	}
	binary := engine.imported["usr/local/bin/etcdutl"]
	tmp := engine.imported["tmp/"]
	if binary.Mode != 0o755 || tmp.Mode != 0o1777 {
		t.Errorf("got modes %o for etcdutl and %o for /tmp, want 755 and 1777", binary.Mode, tmp.Mode)
	}
}

func TestDiscardRemovesAnonymousVolumes(t *testing.T) {
	engine, api := newImageEngine(t)
	check(t, runtimeOn(t, api, "").discard(t.Context(), "tool"))
	if engine.leakedVolumes != 0 {
		t.Error("the container was removed without its anonymous volumes")
	}
}

func TestUnusableBinaryIsRejected(t *testing.T) {
	_, api := newImageEngine(t)
	for wantErr, corrupt := range map[string]func(path string) error{
		"etcdutl is not an executable file": func(path string) error { return os.Chmod(path, 0o600) },
		"list the shared libraries of": func(path string) error { // a binary whose loader is missing
			binary, err := os.ReadFile("/bin/sh")
			if err != nil {
				return err
			}
			return subprocess.WriteProgram(path, bytes.ReplaceAll(binary, []byte("/ld-linux"), []byte("/ld-other")), 0o700)
		},
	} {
		dir := fakeBinaries(t, t.TempDir(), binariesOf("3.7.5"))
		check(t, corrupt(filepath.Join(dir, "etcdutl")))
		if _, err := runtimeOn(t, api, dir).Prepare(t.Context(), ""); err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Errorf("got %v, want it to contain %q", err, wantErr)
		}
	}
}

func TestCanceledPullStopsSearch(t *testing.T) {
	engine, api := newImageEngine(t)
	engine.registry[gcr] = hangs
	stop := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	r := runtimeOn(t, api, "")
	r.stall = time.Hour
	r.cfg.Progress = func(line string) {
		if strings.HasPrefix(line, "pulling") {
			cancel(stop)
		}
	}
	if _, err := r.Prepare(ctx, ""); !errors.Is(err, stop) {
		t.Errorf("got %v, want the cancellation cause", err)
	}
	if got := engine.recordedCalls(); slices.Contains(got, "pull "+quay) {
		t.Errorf("got engine calls %q, want no pull from the second registry", got)
	}
}
