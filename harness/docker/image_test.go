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

	"github.com/etcd-drill/etcd-drill/harness/release"
)

const (
	gcr  = "gcr.io/etcd-development/etcd:v3.7.4"
	quay = "quay.io/coreos/etcd:v3.7.4"
)

// runtimeOn returns a runtime on an engine that cannot build anything.
func runtimeOn(t *testing.T, api *client.Client, etcd string) *Runtime {
	t.Helper()
	t.Setenv("PATH", t.TempDir())
	cfg := Config{Etcd: etcd, CacheDir: t.TempDir()}
	check(t, complete(&cfg))
	about, err := describeEngine(t.Context(), api)
	check(t, err)
	r := &Runtime{cfg: cfg, engine: api, about: about, stall: 2 * time.Second}
	r.images = r.newStock()
	return r
}

// folderOf makes a folder of files in place of programs; the fake engine takes their content for the version that they print.
func folderOf(t *testing.T, dir string, programs map[string]string) string {
	t.Helper()
	check(t, os.MkdirAll(dir, 0o700))
	for name, version := range programs {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(version), 0o700))
	}
	return dir
}

//nolint:funlen // one table: the order is what is tested
func TestImagesAreTakenInOrder(t *testing.T) {
	asked := []string{"run etcd", "run etcdutl"}
	for name, c := range map[string]struct {
		etcd     string
		prepare  func(e *imageEngine)
		programs map[string]string // of the folder, or in the cache
		version  string
		origin   string
		says     []string // of the error, if there is no version
		calls    []string
	}{
		"a release that is on the engine": {
			prepare: func(e *imageEngine) { e.has(quay, of("3.7.4")) },
			version: "3.7.4", origin: "found on the engine", calls: asked,
		},
		"another release under its name": {
			prepare: func(e *imageEngine) { e.has(quay, of("3.5.0")) },
			says:    []string{quay, "it holds etcd 3.5.0"}, calls: asked,
		},
		"the second registry is asked when the first stalls": {
			prepare: func(e *imageEngine) { e.registry[gcr] = hangs; e.registry[quay] = serves(quay, "3.7.4") },
			version: "3.7.4", origin: "pulled", calls: append([]string{"pull " + gcr, "pull " + quay}, asked...),
		},
		"programs that were built before need no registry": {
			programs: of("3.7.4"), version: "3.7.4", origin: "built from module source", calls: append([]string{"import"}, asked...),
		},
		"a release that is nowhere": {
			prepare: func(e *imageEngine) { e.registry[gcr] = hangs; e.registry[quay] = denied },
			says:    []string{"sent nothing for 2s", "manifest unknown", "cannot build etcd 3.7.4", "give a folder"},
			calls:   []string{"pull " + gcr, "pull " + quay},
		},
		"an image": {
			etcd: "own/etcd:x", prepare: func(e *imageEngine) { e.has("own/etcd:x", of("3.8.0-dev")) },
			version: "3.8.0-dev", origin: "found on the engine", calls: asked,
		},
		"an image in a registry": {
			etcd: "r.example/etcd:x", prepare: func(e *imageEngine) { e.registry["r.example/etcd:x"] = serves("r.example/etcd:x", "3.6.1") },
			version: "3.6.1", origin: "pulled", calls: append([]string{"pull r.example/etcd:x"}, asked...),
		},
		"an image that is nowhere": {
			etcd: "r.example/etcd:x", says: []string{"r.example/etcd:x", "nor on the engine", "no such host"},
			calls: []string{"pull r.example/etcd:x"},
		},
		"an image without etcdutl": {
			etcd: "own/etcd:x", prepare: func(e *imageEngine) { e.has("own/etcd:x", map[string]string{"etcd": "3.5.1", "etcdctl": "3.5.1"}) },
			says: []string{"own/etcd:x", "run etcdutl version", "executable file not found"}, calls: asked,
		},
		"an image of etcd 3.4": {
			etcd: "own/etcd:x", prepare: func(e *imageEngine) { e.has("own/etcd:x", map[string]string{"etcd": "3.4.9", "etcdctl": "3.4.9"}) },
			version: "3.4.9", origin: "found on the engine", calls: []string{"run etcd", "run etcdctl"},
		},
		"a folder": {
			etcd: "folder", programs: of("3.8.0-dev"), version: "3.8.0-dev", origin: "folder", calls: append([]string{"import"}, asked...),
		},
		"a folder with programs of two versions": {
			etcd: "folder", programs: map[string]string{"etcd": "3.7.4", "etcdutl": "3.7.2"},
			says:  []string{"its etcdutl is of version 3.7.2, and its etcd of 3.7.4"},
			calls: append(append([]string{"import"}, asked...), "remove"),
		},
		"a folder without etcd": {
			etcd: "folder", programs: map[string]string{"etcdutl": "3.7.4"}, says: []string{"etcd: no such file", "give a folder with etcd"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			engine, api := newImageEngine(t)
			if c.prepare != nil {
				c.prepare(engine)
			}
			r := runtimeOn(t, api, c.etcd)
			if c.etcd == "folder" {
				r.cfg.Etcd = folderOf(t, filepath.Join(t.TempDir(), "folder"), c.programs)
			} else if c.programs != nil {
				folderOf(t, filepath.Join(r.cfg.CacheDir, "etcd-3.7.4-linux-arm64"), c.programs)
			}
			prepared, err := r.Prepare(t.Context(), "")
			if prepared.Version != c.version || !strings.HasSuffix(prepared.Origin, c.origin) {
				t.Errorf("got %+v, %v", prepared, err)
			}
			if c.version != "" && (err != nil || prepared.Engine != "docker 20.10.24") {
				t.Errorf("got %+v, %v", prepared, err)
			}
			if c.version == "" && !errors.Is(err, ErrNoImage) {
				t.Errorf("got error %v", err)
			}
			for _, words := range c.says {
				if !strings.Contains(err.Error(), words) {
					t.Errorf("%q does not say %q", err, words)
				}
			}
			if got := engine.did(); !slices.Equal(got, c.calls) {
				t.Errorf("the engine was asked to %q, want %q", got, c.calls)
			}
			if len(engine.containers) != 0 {
				t.Errorf("containers stay: %v", engine.containers)
			}
		})
	}
}

func TestAFolderIsLoadedOnceAndWorksForEveryUser(t *testing.T) {
	engine, api := newImageEngine(t)
	r := runtimeOn(t, api, "")
	var first image
	for i := range 3 {
		folder := folderOf(t, t.TempDir(), of([]string{"3.7.4", "3.7.4", "3.8.0-dev"}[i]))
		found, err := r.prepare(t.Context(), folder)
		check(t, err)
		if i == 0 {
			first = found
		}
		if same := found.ref == first.ref; same != (i < 2) {
			t.Errorf("folder %d became %s, the first %s", i, found.ref, first.ref)
		}
	}
	if got := engine.did(); len(got) != 6 { // two imports, each asked for two versions, which are remembered
		t.Errorf("the engine was asked to %q", got)
	}
	if program, tmp := engine.imported["usr/local/bin/etcdutl"], engine.imported["tmp/"]; program.Mode != 0o755 || tmp.Mode != 0o1777 {
		t.Errorf("etcdutl has mode %o, /tmp %o", program.Mode, tmp.Mode)
	}
}

func TestAProgramThatCannotRunInAnImageIsRefused(t *testing.T) {
	_, api := newImageEngine(t)
	for says, spoil := range map[string]func(path string) error{
		"etcdutl cannot be run": func(path string) error { return os.Chmod(path, 0o600) },
		"find the libraries of": func(path string) error { // for another system: its loader is not here
			program, err := os.ReadFile("/bin/sh")
			if err != nil {
				return err
			}
			return os.WriteFile(path, bytes.ReplaceAll(program, []byte("/ld-linux"), []byte("/ld-other")), 0o700)
		},
	} {
		folder := folderOf(t, t.TempDir(), of("3.7.4"))
		check(t, spoil(filepath.Join(folder, "etcdutl")))
		if _, err := runtimeOn(t, api, folder).Prepare(t.Context(), ""); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, which does not say %q", err, says)
		}
	}
}

func TestCancelledPullEndsTheSearch(t *testing.T) {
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
		t.Errorf("got %v", err)
	}
	if got := engine.did(); slices.Contains(got, "pull "+quay) {
		t.Errorf("the search went on: %q", got)
	}
}

func TestAProgramWithLibrariesRunsInAnImage(t *testing.T) {
	r, err := New(t.Context(), OnTheGiven(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	folder := t.TempDir()
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		check(t, os.Symlink("/bin/ls", filepath.Join(folder, name)))
	}
	const itRan = `it prints no version of etcd, but "ls`
	if _, err := r.Prepare(t.Context(), folder); err == nil || !strings.Contains(err.Error(), itRan) {
		t.Errorf("got %v", err)
	}
}

func TestAFolderBecomesAnImageThatRuns(t *testing.T) {
	r, err := New(t.Context(), OnTheGiven(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	if !r.hasLinked(release.Default) {
		t.Skip("the engine runs no programs of this machine")
	}
	folder := filepath.Join(t.TempDir(), "etcd")
	check(t, r.cfg.Linked.Install(folder))
	prepared, err := r.Prepare(t.Context(), folder)
	if err != nil || prepared.Version != release.Default {
		t.Errorf("got %+v, %v", prepared, err)
	}
	text := folderOf(t, t.TempDir(), of("no program"))
	if _, err := r.Prepare(t.Context(), text); !errors.Is(err, ErrNoImage) ||
		!strings.Contains(err.Error(), "run etcd --version") {
		t.Errorf("got %v", err)
	}
}
