package intake

import "golang.org/x/sys/unix"

// fileState identifies a version of a file. It includes the change time, because a process can set the modification time back.
type fileState struct {
	inode    uint64
	device   uint64
	size     int64
	modified unix.Timespec
	changed  unix.Timespec
}

func stateOf(info unix.Stat_t) fileState {
	return fileState{
		inode:    info.Ino,
		device:   uint64(info.Dev), //nolint:unconvert // the type depends on the platform
		size:     info.Size,
		modified: info.Mtim,
		changed:  info.Ctim,
	}
}
