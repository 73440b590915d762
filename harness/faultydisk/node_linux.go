package faultydisk

import (
	"context"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// node is a file or a folder of the disks.
type node struct {
	*fs.LoopbackNode
	server *server
}

// wrap returns the node as one whose files can misbehave.
func (s *server) wrap(plain fs.InodeEmbedder) fs.InodeEmbedder {
	if loop, ok := plain.(*fs.LoopbackNode); ok {
		return &node{LoopbackNode: loop, server: s}
	}
	return plain
}

// WrapChild is called for every node that is found or made below this one.
func (n *node) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return n.server.wrap(child)
}

var (
	_ fs.NodeOpener         = (*node)(nil)
	_ fs.NodeOpendirHandler = (*node)(nil)
	_ fs.NodeCreater        = (*node)(nil)
	_ fs.NodeSetattrer      = (*node)(nil)
	_ fs.NodeWrapChilder    = (*node)(nil)
)

// at returns the disk of a node, or of a name in it, and the path on that disk.
func (n *node) at(name string) (*disk, string) {
	top, path, _ := strings.Cut(filepath.ToSlash(filepath.Join(n.Path(n.Root()), name)), "/")
	return n.server.disk(top), path
}

// open returns the file that a handle stands for as one of its disk.
func (d *disk) open(inode *fs.Inode, handle fs.FileHandle) fs.FileHandle {
	if loop, ok := handle.(*fs.LoopbackFile); ok {
		f := &file{LoopbackFile: loop, disk: d, inode: inode}
		d.opened.Store(f, nil)
		return f
	}
	return handle
}

func (n *node) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	d, _ := n.at("")
	handle, more, errno := n.LoopbackNode.Open(ctx, flags)
	return d.open(n.EmbeddedInode(), handle), more, errno
}

func (n *node) Create(
	ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut,
) (inode *fs.Inode, handle fs.FileHandle, more uint32, errno syscall.Errno) {
	d, _ := n.at(name)
	errno = n.makeName(ctx, Create, name, func() (errno syscall.Errno) {
		inode, handle, more, errno = n.LoopbackNode.Create(ctx, name, flags, mode, out)
		return errno
	})
	if errno != 0 {
		return nil, nil, 0, errno
	}
	return inode, d.open(inode, handle), more, 0
}

// Setattr is called with a handle, or without one for a path, as when a file is opened to be emptied.
func (n *node) Setattr(ctx context.Context, handle fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if _, sized := in.GetSize(); !sized || handle != nil {
		return n.LoopbackNode.Setattr(ctx, handle, in, out)
	}
	opened, _, errno := n.Open(ctx, syscall.O_RDWR)
	if errno != 0 {
		return errno
	}
	errno = n.LoopbackNode.Setattr(ctx, opened, in, out)
	if file, ok := opened.(fs.FileReleaser); ok {
		errno = max(errno, file.Release(ctx))
	}
	return errno
}

// OpendirHandle returns a folder whose syncs are those of its disk.
func (n *node) OpendirHandle(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	handle, more, errno := n.LoopbackNode.OpendirHandle(ctx, flags)
	if loop, ok := handle.(openFolder); ok && errno == 0 {
		return &folder{openFolder: loop, node: n}, more, 0
	}
	return handle, more, errno
}

// openFolder is what go-fuse opens a folder as.
type openFolder interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
	fs.FileFsyncdirer
}

// folder is an open folder of a disk.
type folder struct {
	openFolder
	node *node
}

// Fsyncdir implements fs.FileFsyncdirer.
func (f *folder) Fsyncdir(ctx context.Context, flags uint32) syscall.Errno {
	d, path := f.node.at("")
	return d.do(ctx, Operation{Do: Sync, Path: path}, func() syscall.Errno {
		errno := f.openFolder.Fsyncdir(ctx, flags)
		if errno == 0 {
			d.keepNames()
		}
		return errno
	})
}
