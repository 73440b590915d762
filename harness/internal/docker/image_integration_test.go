//go:build integration

package docker

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestDynamicBinaryRunsInImage(t *testing.T) {
	r, err := New(t.Context(), WithTestDefaults(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	dir := t.TempDir()
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		check(t, os.Symlink("/bin/ls", filepath.Join(dir, name)))
	}
	const want = `no etcd version in output "ls` // shows that ls ran
	if _, err := r.Prepare(t.Context(), dir); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want it to contain %q", err, want)
	}
}

func TestDirectoryBecomesWorkingImage(t *testing.T) {
	r, err := New(t.Context(), WithTestDefaults(t, Config{}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	if !r.hasLinked(release.Default) {
		needs.Missing(t, "an engine that can run this machine's binaries")
	}
	dir := filepath.Join(t.TempDir(), "etcd")
	check(t, r.cfg.Linked.Install(dir))
	prepared, err := r.Prepare(t.Context(), dir)
	if err != nil || prepared.Version != release.Default {
		t.Errorf("got %+v, %v, want the default version", prepared, err)
	}
	text := fakeBinaries(t, t.TempDir(), binariesOf("not a binary"))
	if _, err := r.Prepare(t.Context(), text); !errors.Is(err, ErrNoImage) ||
		!strings.Contains(err.Error(), "run etcd --version") {
		t.Errorf("got %v, want ErrNoImage from the version check", err)
	}
}
