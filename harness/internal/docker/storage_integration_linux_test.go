//go:build integration

package docker

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestBindMountsNeedAContainerThatCanWrite(t *testing.T) {
	s, _ := openSite(t, Config{Sharing: SharingBind})
	s.runtime.cfg.CacheDir = t.TempDir()
	dir := s.bindRoot.Dir()
	if err := syscall.Mount("none", dir, "tmpfs", syscall.MS_RDONLY, ""); err != nil {
		needs.Missing(t, "the permission to mount a file system")
	}
	err := s.probeWriting(t.Context())
	check(t, syscall.Unmount(dir, 0))
	if err == nil || !strings.Contains(err.Error(), "cannot write there") {
		t.Errorf("got %v for a read-only directory", err)
	}
	check(t, s.probeWriting(t.Context())) // a failure is not cached
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the probe has left %v, %v", entries, err)
	}
}
