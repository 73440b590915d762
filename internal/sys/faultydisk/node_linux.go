package faultydisk

import (
	"context"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// node is a file or directory in the mounted file system.
type node struct {
	*fs.LoopbackNode
	server *server
}

// wrap adds fault injection to a loopback node.
func (s *server) wrap(plain fs.InodeEmbedder) fs.InodeEmbedder {
	if loop, ok := plain.(*fs.LoopbackNode); ok {
		return &node{LoopbackNode: loop, server: s}
	}
	return plain
}

// WrapChild implements fs.NodeWrapChilder. It is called for every child that is looked up or created.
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

// resolve returns the disk and the disk-relative path of the named child, or of the node itself if name is empty.
func (n *node) resolve(name string) (*disk, string) {
	diskName, path, _ := strings.Cut(filepath.ToSlash(filepath.Join(n.Path(n.Root()), name)), "/")
	return n.server.disk(diskName), path
}

// open adds fault injection to a loopback file handle and registers it with the disk.
func (d *disk) open(inode *fs.Inode, handle fs.FileHandle) fs.FileHandle {
	if loop, ok := handle.(*fs.LoopbackFile); ok {
		f := &file{LoopbackFile: loop, disk: d, inode: inode}
		d.openFiles.Store(f, nil)
		return f
	}
	return handle
}

// Open implements fs.NodeOpener.
func (n *node) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	d, _ := n.resolve("")
	handle, fuseFlags, errno := n.LoopbackNode.Open(ctx, flags)
	fuseFlags |= d.cacheFlags(n.EmbeddedInode())
	return d.open(n.EmbeddedInode(), handle), fuseFlags, errno
}

// Create implements fs.NodeCreater.
func (n *node) Create(
	ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut,
) (inode *fs.Inode, handle fs.FileHandle, fuseFlags uint32, errno syscall.Errno) {
	d, _ := n.resolve(name)
	errno = n.addEntry(ctx, Create, name, func() (errno syscall.Errno) {
		inode, handle, fuseFlags, errno = n.LoopbackNode.Create(ctx, name, flags, mode, out)
		return errno
	})
	if errno != 0 {
		return nil, nil, 0, errno
	}
	return inode, d.open(inode, handle), fuseFlags, 0
}

// Setattr implements fs.NodeSetattrer. Only changes made through a file handle can be rolled back, so for a truncation without a handle,
// as with O_TRUNC, it opens the file temporarily.
func (n *node) Setattr(ctx context.Context, handle fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if _, resizes := in.GetSize(); !resizes || handle != nil {
		return n.LoopbackNode.Setattr(ctx, handle, in, out)
	}
	opened, _, errno := n.Open(ctx, syscall.O_RDWR)
	if errno != 0 {
		return errno
	}
	errno = n.LoopbackNode.Setattr(ctx, opened, in, out)
	if file, ok := opened.(fs.FileReleaser); ok {
		errno = max(errno, file.Release(ctx)) // non-zero if either call failed
	}
	return errno
}

// OpendirHandle implements fs.NodeOpendirHandler. Syncs of the returned handle are subject to the disk's state.
func (n *node) OpendirHandle(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	handle, fuseFlags, errno := n.LoopbackNode.OpendirHandle(ctx, flags)
	if loop, ok := handle.(loopbackDir); ok && errno == 0 {
		return &dirHandle{loopbackDir: loop, node: n}, fuseFlags, 0
	}
	return handle, fuseFlags, errno
}

// loopbackDir is the directory handle that go-fuse returns.
type loopbackDir interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
	fs.FileFsyncdirer
}

// dirHandle is an open directory of a disk.
type dirHandle struct {
	loopbackDir
	node *node
}

// Fsyncdir implements fs.FileFsyncdirer.
func (f *dirHandle) Fsyncdir(ctx context.Context, flags uint32) syscall.Errno {
	d, path := f.node.resolve("")
	return d.do(ctx, Operation{Do: Sync, Path: path}, func() syscall.Errno {
		errno := f.loopbackDir.Fsyncdir(ctx, flags)
		if errno == 0 {
			d.commitDirChanges()
		}
		return errno
	})
}
