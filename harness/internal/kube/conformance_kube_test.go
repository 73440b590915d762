//go:build kube

package kube_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/internal/kube"
	"github.com/etcd-drill/etcd-drill/harness/internal/runtimetest"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// TestMain lets the test binary act as etcd and etcdutl.
func TestMain(m *testing.M) {
	linked.Main()
	m.Run()
}

// open connects to the current cluster, which must have the etcd-drill image.
func open(t *testing.T, cfg kube.Config) harness.Runtime {
	t.Helper()
	if os.Getenv("ETCD_DRILL_RUNTIME") != "kube" {
		needs.Missing(t, "ETCD_DRILL_RUNTIME=kube, which permits it to use the current Kubernetes cluster")
	}
	cfg.Etcd = os.Getenv("ETCD_DRILL_ETCD")
	cfg.CacheDir = os.Getenv("ETCD_DRILL_CACHE_DIR")
	cfg.Linked = linked.Etcd()
	cfg.Progress = func(line string) { t.Log(line) }
	runtime, err := kube.New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return runtime
}

func TestDedicatedNamespaces(t *testing.T) {
	t.Parallel()
	config := kube.Config{PodTemplate: "../../../deploy/network.yaml"}
	runtimetest.Run(t, open(t, config))
}

func TestThroughTheAPIServer(t *testing.T) {
	t.Parallel()
	runtimetest.RunClusters(t, open(t, kube.Config{Namespace: "default", Forward: true}))
}

func TestOriginNamesTheEmbeddedEtcdutl(t *testing.T) {
	t.Parallel()
	runtime := open(t, kube.Config{})
	for name, c := range map[string]struct {
		binaries []string
		suffix   string
	}{
		"complete":   {binaries: []string{"etcd", "etcdutl"}},
		"no etcdutl": {binaries: []string{"etcd"}, suffix: ", with etcdutl " + linked.Etcd().Version + " (" + linked.Etcd().Origin() + ")"},
	} {
		dir := t.TempDir()
		for _, binary := range c.binaries {
			if err := os.Symlink(linked.Etcd().Program, filepath.Join(dir, binary)); err != nil {
				t.Fatal(err)
			}
		}
		prepared, err := runtime.Prepare(t.Context(), dir)
		if err != nil || prepared.Origin != dir+c.suffix {
			t.Errorf("%s: got origin %q, %v, want %q", name, prepared.Origin, err, dir+c.suffix)
		}
	}
}
