package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Facts is what an engine tells about itself, for `etcd-drill doctor`.
type Facts struct {
	Host     string // where it listens
	Name     string // for example "docker 20.10.24"
	API      string // the version of its API that is spoken
	OS, Arch string // what it runs
	Cgroup   string // "1" or "2"; empty if it does not say
}

// Facts returns what the engine said when it was opened.
func (r *Runtime) Facts(context.Context) (Facts, error) {
	return Facts{
		Host: r.engine.DaemonHost(), Name: r.about.name, API: r.engine.ClientVersion(), OS: r.about.os, Arch: r.about.arch,
		Cgroup: r.info.CgroupVersion,
	}, nil
}

// Present returns the name of the default etcd's image, if the engine has one without pulling or building it.
func (r *Runtime) Present(ctx context.Context) (string, error) { return r.onEngine(ctx, r.cfg.Etcd) }

// Shares returns nil if the engine sees the folders of this machine, which it tries in the run's work folder, and the reason
// if it does not. It needs no image of etcd: it makes an empty one and takes it away again.
func (r *Runtime) Shares(ctx context.Context, run *harness.Run) (err error) {
	ref := "etcd-drill/empty:" + run.ID()
	if err := run.Note("image", ref); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.discardImage(ctx, ref)) }()
	whole, cancel := making(ctx)
	defer cancel()
	// It has the label of the images that DropImages removes, in case this program is killed before it removes it.
	err = r.importImage(whole, ref, "empty", func(w io.Writer) error {
		archive := tar.NewWriter(w)
		return errors.Join(archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "disk/", Mode: 0o700}), archive.Close())
	})
	if err := errors.Join(err, ctx.Err()); err != nil {
		return fmt.Errorf("make empty image: %w", err)
	}
	s := &site{runtime: r, run: run, image: ref}
	return s.openStorage(ctx, SharingBind)
}
