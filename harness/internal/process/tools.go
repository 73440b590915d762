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
	"time"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// locateTools returns a directory that contains the given etcd binary and the tools of the same version, and a description of their origin.
// A binary that is specified on its own, for example with ETCD_DRILL_BINARY, may have no etcdutl next to it. In that case, the tools are
// taken from the matching release.
func (r *Runtime) locateTools(ctx context.Context, etcd string) (dir, origin string, err error) {
	output, runErr := subprocess.Output(ctx, environment(), etcd, "--version")
	version, err := release.ParseVersion(output)
	if err := cmp.Or(runErr, err); err != nil {
		return "", "", fmt.Errorf("run %s --version: %w", etcd, err)
	}
	binDir := filepath.Dir(etcd)
	_, statErr := os.Stat(filepath.Join(binDir, release.Restorer(version)))
	hasRestoreTool := statErr == nil
	if hasRestoreTool && filepath.Base(etcd) == "etcd" { // the binary's own directory can be used as it is
		return binDir, etcd, nil
	}
	etcdutl := r.cfg.Linked.Program
	etcdctl := r.cfg.Linked.Program
	toolsOrigin := r.cfg.Linked.Origin()
	if !r.cfg.Linked.Is(version) {
		built, err := release.Build(ctx, release.Request{Version: version, CacheDir: r.cfg.CacheDir, Progress: r.cfg.Progress})
		if err != nil {
			return "", "", fmt.Errorf("find etcdutl for %s: %w", etcd, err)
		}
		etcdutl = built.Etcdutl
		etcdctl = built.Etcdctl
		toolsOrigin = built.Origin()
	}
	// Link the binary and the tools into one cache directory under their standard names. The hash gives each combination its own directory.
	sum := sha256.Sum256([]byte(etcd + etcdutl))
	prefix := fmt.Sprintf("etcd-%s-%s-%s-", version, runtime.GOOS, runtime.GOARCH)
	removeStaleLinks(r.cfg.CacheDir, prefix)
	dir = filepath.Join(r.cfg.CacheDir, fmt.Sprintf("%s%x", prefix, sum[:4]))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", "", err
	}
	for name, target := range map[string]string{"etcd": etcd, "etcdctl": etcdctl, "etcdutl": etcdutl} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", "", err
		}
	}
	return dir, fmt.Sprintf("%s, with etcdutl %s (%s)", etcd, version, toolsOrigin), nil
}

// staleLinkAge is the age from which a dangling link is considered unused.
const staleLinkAge = 24 * time.Hour

// removeStaleLinks removes the directories of earlier runs whose etcdutl link is dangling. The path of the embedded tools is valid only
// while the process that created the link is running. Links younger than staleLinkAge are kept, because that process may still be
// running in a different PID namespace. Errors are ignored, because the directories contain only links.
func removeStaleLinks(cacheDir, prefix string) {
	for _, link := range glob.In(cacheDir, prefix+"*/etcdutl") {
		info, err := os.Lstat(link)
		if err != nil || time.Since(info.ModTime()) < staleLinkAge {
			continue
		}
		if _, err := os.Stat(link); errors.Is(err, fs.ErrNotExist) {
			_ = filetree.RemoveAll(filepath.Dir(link))
		}
	}
}
