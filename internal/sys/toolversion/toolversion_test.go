package toolversion

import (
	"testing"
)

func TestVersionIsTheTagOrTheRevision(t *testing.T) {
	for built, want := range map[string]string{
		"v0.2.0":                             "v0.2.0",
		"v0.2.0+dirty":                       "v0.2.0+dirty",
		"v0.0.0-20261222100812-a24684d1c0de": "a24684d1c0de",
		"v0.2.1-0.20261222100812-a24684d1c0de+dirty": "a24684d1c0de+dirty",
		"(devel)": "devel",
		"":        "devel",
	} {
		if got := describe(built); got != want {
			t.Errorf("built as %q: got %q, want %q", built, got, want)
		}
	}
}

func TestALibrarysVersionFollowsFromItsPath(t *testing.T) {
	for dir, want := range map[string]string{
		"/go/pkg/mod/github.com/etcd-drill/etcd-drill@v1.2.3":                 "v1.2.3",
		"github.com/etcd-drill/etcd-drill@v0.0.0-20270104220924-3d4243b60000": "3d4243b60000",
		"github.com/etcd-drill/etcd-drill@v0.0.0-00010101000000-000000000000": "devel",
		"/src/etcd-drill": "devel",
	} {
		if got := ofSource(dir + "/internal/sys/toolversion/toolversion.go"); got != want {
			t.Errorf("%s: got %q, want %q", dir, got, want)
		}
	}
}
