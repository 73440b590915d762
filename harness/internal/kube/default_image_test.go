package kube

import (
	"runtime/debug"
	"testing"
)

func TestOnlyAnInstalledTagUsesTheReleasedImage(t *testing.T) {
	const path = "github.com/etcd-drill/etcd-drill"
	for name, c := range map[string]struct {
		main debug.Module
		want string
	}{
		"installed tag":        {debug.Module{Path: path, Version: "v0.2.0", Sum: "h1:x"}, "ghcr.io/etcd-drill/etcd-drill:v0.2.0"},
		"installed prerelease": {debug.Module{Path: path, Version: "v0.2.0-rc.1", Sum: "h1:x"}, "ghcr.io/etcd-drill/etcd-drill:v0.2.0-rc.1"},
		"installed commit":     {debug.Module{Path: path, Version: "v0.2.1-0.20261222100812-a24684d1c0de", Sum: "h1:x"}, ""},
		"checkout of a tag":    {debug.Module{Path: path, Version: "v0.2.0"}, ""},
		"another module":       {debug.Module{Path: "example.org/operator", Version: "v1.0.0", Sum: "h1:x"}, ""},
	} {
		if got := installedImage(&debug.BuildInfo{Main: c.main}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	if got := defaultImage(); got != DefaultImage {
		t.Errorf("this build: got %q, want %q", got, DefaultImage)
	}
}
