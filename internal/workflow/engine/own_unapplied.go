package engine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/backups/intake"
	"github.com/etcd-drill/etcd-drill/internal/backups/replay"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// servedData returns the data that a member will serve from a directory. If the user's code has run etcd there and has not shut it down,
// the WAL has requests that the database lacks, and the member applies them when it starts.
func (h *scenarioHistory) servedData(ctx context.Context, dir ownrecovery.Directory) (recovery.Source, error) {
	if err := dir.CheckStarts(h.Recovery.Own.Restore); err != nil {
		return recovery.Source{}, err
	}
	if !dir.HasUnappliedRequests() {
		return dir.Database, nil
	}
	d := h.Drill
	etcd, err := d.ReplayingEtcd(ctx)
	if err != nil {
		return recovery.Source{}, err
	}
	scratch, err := os.MkdirTemp(h.stagingDir(), ".served-")
	if err != nil {
		return recovery.Source{}, err
	}
	o := replay.Options{
		Paths:              dir.Paths(),
		Output:             filepath.Join(scratch, "served.db"),
		IncludeUncommitted: true, // the member will commit them
		KeepHistory:        true,
		IsSameCluster:      true,
		MaxBytes:           intake.DefaultMaxBytes,
		Etcd:               etcd,
		Worker:             d.Reader().Worker,
		Progress:           func(string) {},
	}
	if _, err := replay.Run(ctx, o); replay.IsFailure(err) {
		return recovery.Source{}, dir.Unusable(h.Recovery.Own.Restore, err.Error())
	} else if err != nil {
		return recovery.Source{}, fmt.Errorf("apply the WAL that the restore has left for %s: %w", dir.Name, err)
	}
	served, err := offline.Check(ctx, o.Worker, recovery.SavedSnapshot, o.Output, offline.InPlace())
	served.Members = dir.Database.Members
	return served, err
}
