package release

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
)

// Lock acquires an exclusive lock on the file at path, creating it if necessary, and returns a function that releases the lock. The lock
// excludes both other processes and other goroutines, and is released if the process dies. The file is never removed, because that would
// allow two holders: one on the removed file and one on its replacement.
func Lock(ctx context.Context, path string, progress func(string)) (unlock func() error, err error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open lock: %w", err)
	}
	tryLock := func(context.Context) error {
		err := filelock.Try(file)
		if err != nil && !errors.Is(err, filelock.ErrHeld) {
			return await.Permanent(err)
		}
		return err
	}
	if tryLock(ctx) == nil {
		return file.Close, nil
	}
	stop := Tick(progress, func(waited time.Duration) string {
		return fmt.Sprintf("waiting for another run to release the lock %s, %s elapsed", path, waited)
	})
	defer stop()
	if err := await.Until(ctx, await.Condition{Name: "the lock " + path, Interval: 100 * time.Millisecond}, tryLock); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file.Close, nil // closing the file releases the lock
}
