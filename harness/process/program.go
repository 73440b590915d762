package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/subprocess"
)

// ErrNoProgram says that no etcd program could be had. The error that wraps it says why, and what to do.
var ErrNoProgram = errors.New("no etcd program")

// program is an etcd that can run. The program that restores its snapshots lies in the same folder.
type program struct {
	folder          string // empty for the linked etcd, which each site installs for itself
	version, origin string
}

// prepare finds or builds the etcd that is asked for, once.
func (r *Runtime) prepare(ctx context.Context, asked string) (program, error) {
	etcd, err := r.choose(ctx, asked)
	if err != nil {
		return program{}, err
	}
	return r.prepared(ctx, etcd)
}

func (r *Runtime) choose(ctx context.Context, asked string) (string, error) {
	return release.Choose(asked, r.cfg.Etcd, func(etcd string) (string, error) {
		given, err := r.prepared(ctx, etcd)
		return given.version, err
	})
}

func (r *Runtime) prepared(ctx context.Context, etcd string) (program, error) {
	return r.programs.Do(ctx, etcd, func(ctx context.Context) (program, error) {
		found, err := r.find(ctx, etcd)
		if ctx.Err() != nil {
			return program{}, context.Cause(ctx)
		}
		if err != nil {
			return program{}, fmt.Errorf("%w: %w", ErrNoProgram, err)
		}
		return found, nil
	})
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
	version, err := askFolder(ctx, folder)
	if err != nil {
		return program{}, fmt.Errorf("%w; give a folder with etcd, etcdutl and etcdctl of one build for this machine", err)
	}
	return program{folder: folder, version: version, origin: origin}, nil
}

// askFolder returns the version of the etcd in this folder, beside which must lie the program that restores its snapshots.
func askFolder(ctx context.Context, folder string) (string, error) {
	version, err := askVersion(ctx, filepath.Join(folder, "etcd"), "--version")
	if err != nil {
		return "", err
	}
	restorer := filepath.Join(folder, release.Restorer(version))
	other, err := askVersion(ctx, restorer, "version")
	if err == nil && other != version {
		err = fmt.Errorf("%s is of version %s, and the etcd beside it of %s", restorer, other, version)
	}
	return version, err
}

// answerWithin is how long a program may take to print its version. An etcd does so in milliseconds.
const answerWithin = 10 * time.Second

// askVersion has the program print its version. What is no etcd may do anything instead: it gets no input, an empty folder
// and a deadline, and its whole process group ends with it.
func askVersion(ctx context.Context, path, arg string) (version string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerWithin, fmt.Errorf("no answer within %s", answerWithin))
	defer cancel()
	folder, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(folder)) }()
	var printed limited
	cmd := exec.CommandContext(ctx, path, arg)
	cmd.Dir, cmd.Env = folder, environment()
	cmd.Stdout, cmd.Stderr = &printed, &printed
	cmd.WaitDelay = time.Second
	subprocess.OwnGroup(cmd)
	err = cmd.Run()
	if ctx.Err() != nil {
		return "", fmt.Errorf("run %s %s: %w", path, arg, context.Cause(ctx))
	}
	if err == nil {
		version, err = release.ParseVersion(string(printed.text))
	} else if len(printed.text) > 0 {
		err = fmt.Errorf("%w: %q", err, printed.text)
	}
	if err != nil {
		return "", fmt.Errorf("run %s %s: %w", path, arg, err)
	}
	return version, nil
}

// limited keeps the beginning of what a program prints.
type limited struct{ text []byte }

const keepBytes = 4 << 10

func (l *limited) Write(p []byte) (int, error) {
	l.text = append(l.text, p[:min(len(p), keepBytes-len(l.text))]...)
	return len(p), nil
}

// environment is this process's without what would change an etcd: it takes every flag from a variable ETCD_… as well
// (pkg/flags/flag.go, SetFlagsFromEnv), and tells systemd about itself.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "ETCD") || strings.HasPrefix(variable, "NOTIFY_SOCKET=")
	})
}
