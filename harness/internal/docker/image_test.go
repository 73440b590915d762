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
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(version), 0o700))
	}
	return dir
}

//nolint:funlen // a single table of cases
func TestImageSourceOrder(t *testing.T) {
	versionChecks := []string{"run etcd", "run etcdutl"}
	for name, c := range map[string]struct {
		etcd     string
		prepare  func(e *imageEngine)
		binaries map[string]string // in the directory, or in the cache
		version  string
		origin   string
		wantErrs []string // substrings of the error, if version is empty
		calls    []string
	}{
		"a release that is on the engine": {
			prepare: func(e *imageEngine) { e.addImage(quay, binariesOf("3.7.5")) },
			version: "3.7.5",
			origin:  "found on the engine",
			calls:   versionChecks,
		},
		"an image with the wrong version": {
			prepare:  func(e *imageEngine) { e.addImage(quay, binariesOf("3.5.0")) },
			wantErrs: []string{quay, "the image contains etcd 3.5.0"},
			calls:    versionChecks,
		},
		"the first registry stalls": {
			prepare: func(e *imageEngine) {
				e.registry[gcr] = hangs
				e.registry[quay] = serves(quay, "3.7.5")
			},
			version: "3.7.5",
			origin:  "pulled",
			calls:   append([]string{"pull " + gcr, "pull " + quay}, versionChecks...),
		},
		"cached binaries need no registry": {
			binaries: binariesOf("3.7.5"),
			version:  "3.7.5",
			origin:   "built from module source",
			calls:    append([]string{"import"}, versionChecks...),
		},
		"an unavailable release": {
			prepare: func(e *imageEngine) {
				e.registry[gcr] = hangs
				e.registry[quay] = denied
			},
			wantErrs: []string{"no response from the registry for 2s", "manifest unknown", "cannot build etcd 3.7.5", "contains the binaries"},
			calls:    []string{"pull " + gcr, "pull " + quay, "pull " + k8s},
		},
		"only registry.k8s.io has the release": {
			prepare: func(e *imageEngine) { e.registry[k8s] = serves(k8s, "3.7.5") },
			version: "3.7.5",
			origin:  "pulled",
			calls:   append([]string{"pull " + gcr, "pull " + quay, "pull " + k8s}, versionChecks...),
		},
		"an image": {
			etcd:    "own/etcd:x",
			prepare: func(e *imageEngine) { e.addImage("own/etcd:x", binariesOf("3.8.0-dev")) },
			version: "3.8.0-dev",
			origin:  "found on the engine",
			calls:   versionChecks,
		},
		"an image in a registry": {
			etcd:    "r.example/etcd:x",
			prepare: func(e *imageEngine) { e.registry["r.example/etcd:x"] = serves("r.example/etcd:x", "3.6.1") },
			version: "3.6.1",
			origin:  "pulled",
			calls:   append([]string{"pull r.example/etcd:x"}, versionChecks...),
		},
		"an unavailable image": {
			etcd:     "r.example/etcd:x",
			wantErrs: []string{"r.example/etcd:x", "or a local image", "no such host"},
			calls:    []string{"pull r.example/etcd:x"},
		},
		"an image of etcd 3.6 without etcdutl": {
			etcd:     "own/etcd:x",
			prepare:  func(e *imageEngine) { e.addImage("own/etcd:x", map[string]string{"etcd": "3.6.1", "etcdctl": "3.6.1"}) },
			wantErrs: []string{"own/etcd:x", "run etcdutl version", "executable file not found"},
			calls:    versionChecks,
		},
		"an image of etcd 3.4": {
			etcd:    "own/etcd:x",
			prepare: func(e *imageEngine) { e.addImage("own/etcd:x", map[string]string{"etcd": "3.4.9", "etcdctl": "3.4.9"}) },
			version: "3.4.9",
			origin:  "found on the engine",
			calls:   []string{"run etcd", "run etcdctl"},
		},
		"a directory": {
			etcd:     "directory",
			binaries: binariesOf("3.8.0-dev"),
			version:  "3.8.0-dev",
			origin:   "directory",
			calls:    append([]string{"import"}, versionChecks...),
		},
		"a directory with mismatched versions": {
			etcd:     "directory",
			binaries: map[string]string{"etcd": "3.7.5", "etcdutl": "3.7.2"},
			wantErrs: []string{"etcdutl is version 3.7.2, but etcd is version 3.7.5"},
			calls:    append(append([]string{"import"}, versionChecks...), "remove"),
		},
		"a directory without etcd": {
			etcd:     "directory",
			binaries: map[string]string{"etcdutl": "3.7.5"},
			wantErrs: []string{"etcd: no such file", "Specify a directory that contains etcd"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			engine, api := newImageEngine(t)
			if c.prepare != nil {
				c.prepare(engine)
			}
			r := runtimeOn(t, api, c.etcd)
			if c.etcd == "directory" {
				r.cfg.Etcd = fakeBinaries(t, filepath.Join(t.TempDir(), "directory"), c.binaries)
			} else if c.binaries != nil {
				fakeBinaries(t, filepath.Join(r.cfg.CacheDir, "etcd-3.7.5-linux-arm64"), c.binaries)
			}
			prepared, err := r.Prepare(t.Context(), "")
			if prepared.Version != c.version || !strings.HasSuffix(prepared.Origin, c.origin) {
				t.Errorf("got %+v, %v, want version %q with origin %q", prepared, err, c.version, c.origin)
			}
			if c.version != "" && (err != nil || prepared.Engine != "docker 20.10.24") {
				t.Errorf("got %+v, %v, want engine docker 20.10.24", prepared, err)
			}
			if c.version == "" && !errors.Is(err, ErrNoImage) {
				t.Errorf("got %v, want ErrNoImage", err)
			}
			for _, want := range c.wantErrs {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("got %q, want it to contain %q", err, want)
				}
			}
			if got := engine.recordedCalls(); !slices.Equal(got, c.calls) {
				t.Errorf("got engine calls %q, want %q", got, c.calls)
			}
			if len(engine.containers) != 0 {
				t.Errorf("containers were not removed: %v", engine.containers)
			}
		})
	}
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
			return os.WriteFile(path, bytes.ReplaceAll(binary, []byte("/ld-linux"), []byte("/ld-other")), 0o700)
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
