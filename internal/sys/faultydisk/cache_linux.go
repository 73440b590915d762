package faultydisk

import (
	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// This file decides when the kernel drops a file's cached pages. It must not do so during a write. The kernel updates its cache before it
// sends the write, so a read that overtakes the write would cache the old content again, and etcd's memory map would keep showing it.
//
// By default, the kernel drops the pages whenever a file is opened, and whenever a read finds a new modification time. cacheFlags prevents
// the former, and the mount option ExplicitDataCacheControl prevents the latter.

// cacheFlags returns the flags for a new handle. Only a file's first handle drops the cache, because the backing file may have been changed
// directly while it was closed.
func (d *disk) cacheFlags(inode *fs.Inode) uint32 {
	for open := range d.openFiles.Range {
		if open.(*file).inode == inode {
			return fuse.FOPEN_KEEP_CACHE
		}
	}
	return 0
}

// dropCache drops the cached pages of all open files.
func (d *disk) dropCache() {
	for open := range d.openFiles.Range {
		_ = open.(*file).inode.NotifyContent(0, 0) // fails harmlessly if the file was closed
	}
}
