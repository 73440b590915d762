package docker

import (
	"path/filepath"
	"runtime"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestVanishedImageIsImportedAgain(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only a Linux binary can run in a container")
	}
	for _, name := range []string{"embedded", "directory", "helper", "changed directory"} {
		t.Run(name, func(t *testing.T) {
			engine, api := newImageEngine(t)
			engine.arch = runtime.GOARCH
			r := runtimeOn(t, api, "")
			dir := fakeBinaries(t, t.TempDir(), binariesOf("3.7.5"))
			r.cfg.Program = filepath.Join(dir, "etcd")
			r.cfg.Linked = release.Linked{Version: "3.7.5", Program: r.cfg.Program}
			if name != "embedded" {
				r.cfg.Etcd = dir
			}
			found, err := r.prepare(t.Context(), "")
			check(t, err)
			config := &container.Config{Image: found.ref, Entrypoint: []string{"etcd"}}
			if name == "helper" {
				config, err = r.helperConfig(t.Context(), nil)
				check(t, err)
			}
			isChanged := name == "changed directory"
			if isChanged {
				fakeBinaries(t, dir, binariesOf("3.7.6"))
			}
			for range 2 {
				check(t, r.discardImage(t.Context(), config.Image))
				if err := r.createPlain(t.Context(), "tool", config, &container.HostConfig{}); (err != nil) != isChanged {
					t.Errorf("got %v, want an error: %t", err, isChanged)
				}
			}
		})
	}
}
