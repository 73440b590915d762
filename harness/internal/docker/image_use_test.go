package docker

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestImageVariablesDoNotConflict(t *testing.T) {
	t.Parallel()
	s, _ := openSite(t, Config{})
	base, err := s.create(t.Context(), containerSpec{name: s.name("_base"), labels: s.labels(), offline: true})
	check(t, err)
	derived := "etcd-drill.invalid/variables:" + rand.Text()
	_, err = s.runtime.engine.ContainerCommit(t.Context(), base.GetContainerID(), client.ContainerCommitOptions{
		Reference: derived,
		Config: &container.Config{Env: []string{
			"ETCD_DATA_DIR=/var/lib/etcd", "ETCD_CONFIG_FILE=/missing", "ETCDCTL_CACERT=/missing", "ETCD_MAX_TXN_OPS=77",
		}},
	})
	check(t, err)
	t.Cleanup(func() {
		check(t, s.Close(t.Context(), false))
		check(t, s.runtime.discardImage(context.Background(), derived))
	})
	s.image = derived
	n := startServingNode(t, s)
	check(t, n.RunTool(t.Context(), etcdctl(t, "put", "key", "value")))
	check(t, n.runInNewContainer(t.Context(), etcdctl(t, "get", "key")))
	inspected, err := s.runtime.engine.ContainerInspect(t.Context(), n.container.GetContainerID(), client.ContainerInspectOptions{})
	check(t, err)
	if env := strings.Join(inspected.Container.Config.Env, " "); !strings.Contains(env, "ETCD_MAX_TXN_OPS=77") {
		t.Errorf("got the variables %s, want those that do not conflict to remain", env)
	}
}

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
