package drill

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
)

// store is the folder for the backups of the user's program.
func (d *Drill) store() string { return filepath.Join(d.run.WorkDir(), "store") }

// saveByCommand runs the backup command of the user while the load writes. Processes that the command has started go on.
func (d *Drill) saveByCommand(ctx context.Context, old *harness.Cluster, p *Recovery) error {
	name := spec.BackupName(d.spec.BackupCommand)
	if err := os.Mkdir(d.store(), 0o700); err != nil {
		return fmt.Errorf("make store: %w", err)
	}
	h, err := d.handoverTo(ctx, old.Layout(), old)
	if err != nil {
		return err
	}
	saving, err := d.userProgram(ctx, d.spec.BackupCommand, d.backupCommand, h)
	if err != nil {
		return err
	}
	saving.Log = d.folder.BackupLog()
	if err := d.events.Emit(EventBackupCommand, "%s", name); err != nil {
		return err
	}
	within := saveCommandWithin(ctx)
	limited, cancel := context.WithTimeoutCause(ctx, within, &badBackupError{fmt.Sprintf("%s did not end within %s", name, within)})
	defer cancel()
	saves := 1
	if d.spec.Variation() == spec.CutBackup {
		saves = 2 // a restore of the oldest backup is not that of the newest whole one
	}
	for range saves {
		if p.least, err = collect.LeastRevision(limited, old); err != nil {
			return err
		}
		code, err := saving.Run(limited)
		if err != nil {
			return err
		}
		if code != 0 {
			return cmp.Or[error](limitError(name, exitcause.LimitInLog(saving.Log)),
				&badBackupError{fmt.Sprintf("%s ended with code %d", name, code)})
		}
		if err := d.checkStore(name); err != nil {
			return err
		}
	}
	return d.spoilBackup(limited, saving)
}

// spoilBackup has the program make a later backup, which cannot be restored, if the disaster has one.
func (d *Drill) spoilBackup(ctx context.Context, saving userscript.Program) error {
	switch d.spec.Variation() {
	case spec.CutBackup:
		tried, err := saving.RunCut(ctx, userscript.Store(d.store()))
		if err != nil || tried { // whether the program notices is its own affair
			return err
		}
		return errNoSecondBackup
	case spec.DamagedBackup:
		store := userscript.Store(d.store())
		before, err := store.Files()
		if err != nil {
			return err
		}
		if _, err := saving.Run(ctx); err != nil {
			return err
		}
		if damaged, err := store.Damage(before); err != nil || damaged > 0 {
			return err
		}
		return errNoSecondBackup
	}
	return nil
}

// saveCommandWithin bounds the backup command: 2 minutes, or half of the time that is left for the drill.
func saveCommandWithin(ctx context.Context) time.Duration {
	within := 2 * time.Minute
	if deadline, limited := ctx.Deadline(); limited {
		within = min(within, time.Until(deadline)/2)
	}
	return within.Round(time.Second)
}

// checkStore requires that the backup command has written something.
func (d *Drill) checkStore(name string) error {
	entries, err := os.ReadDir(d.store())
	if err != nil {
		return fmt.Errorf("read store: %w", err)
	}
	if len(entries) == 0 {
		return &badBackupError{name + " ended with code 0 and wrote nothing to DRILL_STORE"}
	}
	return nil
}

// errNoSecondBackup is returned if the command has saved only once.
var errNoSecondBackup = &badBackupError{"a second backup wrote nothing to DRILL_STORE"}

// badBackupError says why the backup command of the user made no backup.
type badBackupError struct{ text string }

// Error returns the reason.
func (b *badBackupError) Error() string { return b.text }

// handoverTo returns what a program of the user gets to restore the cluster as this layout, which has at least its members.
func (d *Drill) handoverTo(ctx context.Context, layout harness.Layout, cluster *harness.Cluster) (Handover, error) {
	h, err := userscript.New(d.credentials().Places(d.places()), layout, d.checked())
	if err != nil {
		return h, err
	}
	if d.spec.BackupCommand != "" {
		h.Backup, h.Store = "", d.store()
	}
	for i, m := range h.Members[cluster.Size():] {
		disk, err := d.site.NewDisk(ctx, m.Name)
		if err != nil {
			return h, err
		}
		folder, ok := disk.(interface{ Data() string })
		if !ok {
			return h, userscript.ErrNotLocal
		}
		h.Members[cluster.Size()+i].DataDir = folder.Data()
		if err := os.MkdirAll(folder.Data(), 0o700); err != nil { // a runbook may move it away, as after a disaster
			return h, fmt.Errorf("make data directory: %w", err)
		}
	}
	for i, m := range cluster.Members() {
		local, ok := m.Local()
		if !ok {
			return h, userscript.ErrNotLocal
		}
		h.Members[i].DataDir, h.Members[i].PID = local.DataDir, local.PID
	}
	return h, nil
}
