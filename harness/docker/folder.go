package docker

import (
	"context"
	"os"
	"strconv"

	"github.com/moby/moby/api/types/mount"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/folder"
)

// user is the user that containers run as. On folders it is that of this process, so that it owns all files; in a rootless engine that
// user is called root. A fresh volume belongs to root.
func (s *site) user() string {
	if s.folders == nil || s.runtime.has("rootless") {
		return "0:0"
	}
	return strconv.Itoa(os.Getuid()) + ":" + strconv.Itoa(os.Getgid())
}

// bindDisk is a disk in a folder of this machine.
type bindDisk struct {
	*folder.Disk
	site *site
	name string
}

var _ mountable = (*bindDisk)(nil)

// mount is of the kind that fails if the engine's machine lacks the folder, instead of making an empty one there.
func (d *bindDisk) mount() mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: d.Dir(), Target: diskMount}
}

// Run runs the program in a container of its own.
func (d *bindDisk) Run(ctx context.Context, c harness.Command) error {
	return d.site.runBeside(ctx, d, d.name, c)
}

// CopyTo copies to another folder of the same site.
func (d *bindDisk) CopyTo(ctx context.Context, to harness.Disk) error {
	if other, ok := to.(*bindDisk); ok {
		return d.Disk.CopyTo(ctx, other.Disk)
	}
	return d.Disk.CopyTo(ctx, nil)
}
