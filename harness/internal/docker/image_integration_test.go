//go:build integration

package docker

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestDynamicBinaryRunsInImage(t *testing.T) {
	r, err := New(t.Context(), WithTestDefaults(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	dir := t.TempDir()
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		check(t, os.Symlink("/bin/bash", filepath.Join(dir, name))) // some builds of coreutils refuse to run under a different name
	}
	const want = `no etcd version in output "GNU bash` // shows that bash ran
	if _, err := r.Prepare(t.Context(), dir); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want it to contain %q", err, want)
	}
}

func TestDirectoryBecomesWorkingImage(t *testing.T) {
	r, err := New(t.Context(), WithTestDefaults(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	if !r.hasLinked(release.Default) {
		needs.Missing(t, "an engine that can run this machine's binaries")
	}
	dir := filepath.Join(t.TempDir(), "etcd")
	check(t, r.cfg.Linked.Install(dir))
	prepared, err := r.Prepare(t.Context(), dir)
	if err != nil || prepared.Version != release.Default {
		t.Errorf("got %+v, %v, want the default version", prepared, err)
	}
	text := fakeBinaries(t, t.TempDir(), binariesOf("not a binary"))
	if _, err := r.Prepare(t.Context(), text); !errors.Is(err, ErrNoImage) ||
		!strings.Contains(err.Error(), "run etcd --version") {
		t.Errorf("got %v, want ErrNoImage from the version check", err)
	}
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
