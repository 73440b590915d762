// Package diskspace keeps a command from using up the disk space that a running etcd needs.
package diskspace

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/dustin/go-humanize"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Reserve is the space that is left free. It is enough for etcd to allocate a WAL file of 64 MB and to extend its database several times.
const Reserve = 128 << 20

// ErrLow means that a file system has too little free space.
var ErrLow = errors.New("not enough free space")

// Free returns the device on which a directory is or would be created, and the bytes available there. If the file system does not report
// its size, the space is unlimited.
func Free(dir string) (device, free uint64) {
	var info unix.Stat_t
	for errors.Is(unix.Stat(dir, &info), os.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	device = uint64(info.Dev) //nolint:unconvert // the type depends on the platform
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil || fs.Blocks == 0 {
		return device, math.MaxUint64
	}
	return device, fs.Bavail * uint64(fs.Bsize)
}

// Check returns an error wrapping ErrLow unless Reserve remains free after writing needed bytes to dir.
func Check(dir string, needed uint64) error {
	if _, free := Free(dir); free < Reserve || free-Reserve < needed {
		return fmt.Errorf("%w in %s: at least %s is needed, and %s must remain for a running etcd, but only %s is available",
			ErrLow, shell.Path(dir), humanize.IBytes(needed), humanize.IBytes(Reserve), humanize.IBytes(free))
	}
	return nil
}

// watchInterval is short enough that a disk that writes 2 GB per second uses up less than a third of Reserve.
const watchInterval = 20 * time.Millisecond

// Watch returns a context that is canceled once less than Reserve is free in dir. Its cause then wraps ErrLow. Use it for work whose size
// is not known in advance. The caller must call stop.
func Watch(ctx context.Context, dir string) (_ context.Context, stop func()) {
	return watch(ctx, dir, func() uint64 {
		_, free := Free(dir)
		return free
	})
}

func watch(ctx context.Context, dir string, free func() uint64) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	initial := free()
	go func() {
		for tick := time.Tick(watchInterval); free() >= Reserve; {
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
		}
		cancel(fmt.Errorf("%w in %s: more than the %s that was available is needed, because %s must remain for a running etcd",
			ErrLow, shell.Path(dir), humanize.IBytes(initial), humanize.IBytes(Reserve)))
	}()
	return ctx, func() { cancel(nil) }
}
