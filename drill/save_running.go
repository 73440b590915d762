package drill

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/external"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/intake"
)

// saveRunning saves a snapshot from the best member of the running cluster. It changes nothing there.
func (d *Drill) saveRunning(ctx context.Context, b *receivedBackup) (err error) {
	if err := d.events.Emit(EventSaving, "%s", d.spec.UserBackup.Name()); err != nil {
		return err
	}
	if b.running, err = external.Choose(ctx, *d.spec.UserBackup.Living); err != nil {
		return err
	}
	from := b.running.From
	if err := os.MkdirAll(d.given(), 0o700); err != nil {
		return fmt.Errorf("make folder for the snapshot: %w", err)
	}
	count := d.countBytes("saved")
	defer d.opts.Progress(nil)
	// Save gives up when the server sends nothing. There is no other time limit, because the user may have limited the rate.
	path := filepath.Join(d.given(), "backup.db")
	if err := b.running.Save(ctx, from, path, fetch.WithProgress(count)); err != nil {
		return err
	}
	b.Received = intake.Received{
		Path: path, Kind: recovery.SavedSnapshot, Given: from.Endpoint, Form: intake.FormSnapshot, Modified: time.Now(),
	}
	return nil
}
