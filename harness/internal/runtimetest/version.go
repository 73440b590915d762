package runtimetest

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// RunVersion checks that nodes on one site run the requested versions: the default version, given explicitly, and another one. Preparing
// the other version can take minutes.
func RunVersion(t *testing.T, rt harness.Runtime, other string) {
	f := newFixture(t, rt)
	defaultBuild, err := rt.Prepare(f.ctx, "")
	must(t, err)
	for i, requested := range []string{defaultBuild.Version, other} {
		prepared, err := rt.Prepare(f.ctx, requested)
		must(t, err)
		if !strings.HasPrefix(prepared.Version, requested) || prepared.Engine != defaultBuild.Engine {
			t.Fatalf("requested etcd %s, got %+v (the default is %+v)", requested, prepared, defaultBuild)
		}
		m := f.members(harness.ClusterSpec{Layout: f.layout(1), Generation: i + 1, Etcd: requested})[0]
		m.startAndWait()
		health, err := m.Health(f.ctx)
		must(t, err)
		if health.Version != prepared.Version {
			t.Errorf("the node runs etcd %s, want %s", health.Version, prepared.Version)
		}
		m.stop(harness.Terminate)
	}
}
