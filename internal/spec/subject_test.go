package spec

import (
	"runtime/debug"
	"testing"
)

func TestEtcdIsUnderTestOnlyOnRequest(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Spec)
		want   bool
	}{
		"the default":       {func(*Spec) {}, false},
		"a runbook":         {func(s *Spec) { s.Runbook = "restore.sh" }, false},
		"a restore command": {func(s *Spec) { s.RestoreCommand = "restore.sh" }, false},
		"a build":           {func(s *Spec) { s.Etcd = "3.6" }, true},
		"an upgrade":        {func(s *Spec) { s.RestoreEtcd = "3.7" }, true},
		"a flag":            {func(s *Spec) { s.EtcdFlags = "snapshot-count=100" }, true},
		"a profile":         {func(s *Spec) { s.Profile = "default" }, true},
		"a history":         {func(s *Spec) { s.History = Episodes()[0] }, true},
		"a crash point":     {func(s *Spec) { s.Interrupt = Interruption(Operations()[0]) }, true},
	} {
		s := DefaultSpec()
		c.change(&s)
		if got := TestsEtcd(s); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAForkOfEtcdIsUnderTest(t *testing.T) {
	const server = "go.etcd.io/etcd/server/v3"
	for name, c := range map[string]struct {
		module debug.Module
		want   bool
	}{
		"release":         {debug.Module{Path: server, Version: "v3.7.5"}, false},
		"pinned release":  {debug.Module{Path: server, Version: "v3.7.5", Replace: &debug.Module{Path: server, Version: "v3.7.5"}}, false},
		"fork":            {debug.Module{Path: server, Version: "v3.7.5", Replace: &debug.Module{Path: "a.test/b", Version: "v3.7.5"}}, true},
		"directory":       {debug.Module{Path: "go.etcd.io/bbolt", Version: "v1.5.1", Replace: &debug.Module{Path: "../bbolt"}}, true},
		"workspace":       {debug.Module{Path: server, Version: "(devel)"}, true},
		"another library": {debug.Module{Path: "google.golang.org/grpc", Version: "v1.0.0", Replace: &debug.Module{Path: "../grpc"}}, false},
	} {
		if got := replacesEtcd(&debug.BuildInfo{Deps: []*debug.Module{&c.module}}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
