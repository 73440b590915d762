package process

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// withTools returns a folder with this etcd program and the tools of its version. A program that is named without its folder, as
// by ETCD_DRILL_BINARY, may have no etcdutl beside it. Then the etcdutl of the same release is used, and origin says so.
func (r *Runtime) withTools(ctx context.Context, etcd string) (folder, origin string, err error) {
	printed, failed := subprocess.Ask(ctx, environment(), etcd, "--version")
	version, err := release.ParseVersion(printed)
	if err := cmp.Or(failed, err); err != nil {
		return "", "", fmt.Errorf("run %s --version: %w", etcd, err)
	}
	beside := filepath.Dir(etcd)
	if _, err := os.Stat(filepath.Join(beside, release.Restorer(version))); err == nil && filepath.Base(etcd) == "etcd" {
		return beside, etcd, nil
	}
	etcdutl, etcdctl, tools := r.cfg.Linked.Program, r.cfg.Linked.Program, r.cfg.Linked.Origin()
	if !r.cfg.Linked.Is(version) {
		built, err := release.Build(ctx, release.Request{Version: version, CacheDir: r.cfg.CacheDir, Progress: r.cfg.Progress})
		if err != nil {
			return "", "", fmt.Errorf("find etcdutl for %s: %w", etcd, err)
		}
		etcdutl, etcdctl, tools = built.Etcdutl, built.Etcdctl, built.Origin()
	}
	sum := sha256.Sum256([]byte(etcd + etcdutl))
	folder = filepath.Join(r.cfg.CacheDir, fmt.Sprintf("etcd-%s-%s-%s-%x", version, runtime.GOOS, runtime.GOARCH, sum[:4]))
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", "", err
	}
	for name, target := range map[string]string{"etcd": etcd, "etcdctl": etcdctl, "etcdutl": etcdutl} {
		if err := os.Symlink(target, filepath.Join(folder, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", "", err
		}
	}
	return folder, fmt.Sprintf("%s, with etcdutl %s (%s)", etcd, version, tools), nil
}
