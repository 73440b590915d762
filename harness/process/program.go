package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// ErrNoProgram says that no etcd program could be had. The error that wraps it says why, and what to do.
var ErrNoProgram = errors.New("no etcd program")

// program is an etcd that can run. The program that restores its snapshots lies in the same folder.
type program struct {
	folder          string // empty for the linked etcd, which each site installs for itself
	version, origin string
}

func (r *Runtime) find(ctx context.Context, etcd string) (program, error) {
	folder, origin := etcd, etcd
	switch {
	case r.cfg.Linked.Is(etcd):
		return program{version: etcd, origin: r.cfg.Linked.Origin()}, nil
	case release.IsVersion(etcd):
		built, err := release.Build(ctx, release.Request{Version: etcd, CacheDir: r.cfg.CacheDir, Progress: r.cfg.Progress})
		if err != nil {
			return program{}, err
		}
		folder, origin = filepath.Dir(built.Etcd), built.Origin()
	case release.IsProgram(etcd):
		var err error
		if folder, origin, err = r.withTools(ctx, etcd); err != nil {
			return program{}, err
		}
	case !release.IsFolder(etcd):
		return program{}, fmt.Errorf("%s is neither a version nor a folder, and an image needs --runtime docker", etcd)
	}
	version, err := release.AskVersion(func(program, arg string) (string, error) {
		return subprocess.Ask(ctx, environment(), filepath.Join(folder, program), arg)
	})
	if err != nil {
		return program{}, fmt.Errorf("%w; give a folder with etcd, etcdutl and etcdctl of one build for this machine", err)
	}
	return program{folder: folder, version: version, origin: origin}, nil
}

// environment is this process's without what would change an etcd: it takes every flag from a variable ETCD_… as well
// (pkg/flags/flag.go, SetFlagsFromEnv), and tells systemd about itself.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "ETCD") || strings.HasPrefix(variable, "NOTIFY_SOCKET=")
	})
}
