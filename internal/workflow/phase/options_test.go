package phase

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestOpenListsAllMissingOptions(t *testing.T) {
	d, err := Open(t.Context(), spec.DefaultSpec(), Options{})
	if d != nil || !errors.Is(err, spec.ErrUsage) {
		t.Fatalf("got %v, %v; want nil, ErrUsage", d, err)
	}
	for _, name := range []string{"Runtime", "CacheDir", "Folder", "StateDir", "Worker"} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("the error does not mention %s: %v", name, err)
		}
	}
}
