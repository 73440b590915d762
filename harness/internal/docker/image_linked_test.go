package docker

import (
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestEmbeddedEtcdIsUsedWithoutOfficialImage(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only a Linux binary can run in a container")
	}
	versionChecks := []string{"run etcd", "run etcdutl"}
	for name, c := range map[string]struct {
		prepare func(e *imageEngine)
		etcd    string
		origin  string
		calls   []string
	}{
		"the engine has no image":  {func(*imageEngine) {}, "", "embedded in etcd-drill", append([]string{"import"}, versionChecks...)},
		"its version is requested": {func(*imageEngine) {}, "3.7", "embedded in etcd-drill", append([]string{"import"}, versionChecks...)},
		"the engine has the official image": {
			func(e *imageEngine) { e.addImage(quay, binariesOf("3.7.5")) }, "", "found on the engine", versionChecks,
		},
		"the engine has a different architecture": {
			func(e *imageEngine) {
				e.arch = "mips"
				e.registry[gcr] = serves(gcr, "3.7.5")
			}, "", "pulled",
			append([]string{"pull " + gcr}, versionChecks...),
		},
		"a different etcd is requested": {
			func(e *imageEngine) { e.registry["r.example/etcd:1"] = serves("r.example/etcd:1", "3.7.5") }, "r.example/etcd:1", "pulled",
			append([]string{"pull r.example/etcd:1"}, versionChecks...),
		},
	} {
		t.Run(name, func(t *testing.T) {
			engine, api := newImageEngine(t)
			engine.arch = runtime.GOARCH
			c.prepare(engine)
			r := runtimeOn(t, api, "")
			r.cfg.Linked = release.Linked{
				Version: "3.7.5",
				Program: filepath.Join(fakeBinaries(t, t.TempDir(), map[string]string{"etcd-drill": "3.7.5"}), "etcd-drill"),
			}
			prepared, err := r.Prepare(t.Context(), c.etcd)
			if err != nil || prepared.Version != "3.7.5" || prepared.Origin != c.origin {
				t.Errorf("got %+v, %v, want version 3.7.5 with origin %q", prepared, err, c.origin)
			}
			if got := engine.recordedCalls(); !slices.Equal(got, c.calls) {
				t.Errorf("got engine calls %q, want %q", got, c.calls)
			}
		})
	}
}
