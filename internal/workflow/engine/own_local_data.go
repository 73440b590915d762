package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// checkLocalData is like checkData, for code that may have preferred the first member's old data to the backup, which loses less if that
// data is newer. If so, the member's database becomes the history's backup. Otherwise, it returns mismatch, the error of checkData.
//
// current is the cluster that the member belongs to, or nil if that has no backup.
func (r ownRestorer) checkLocalData(
	ctx context.Context, e *engine, current *oldCluster, result ownResult, asked uint64, mismatch error,
) error {
	h := e.history
	rec := &h.Recovery
	name := result.filled[0].Name
	dir := filepath.Join(h.stagingDir(), ".local")
	local, err := databaseSaver{}.save(ctx, h.Drill.Child(artifacts.Folder(dir), e.drill.Events()), e.member(name))
	if err != nil { // the code cannot have restored that database either
		return cmp.Or(context.Cause(ctx), mismatch)
	}
	if current == nil {
		current = &oldCluster{dir: filepath.Join(dir, "wals")}
		e.old = current
		e.leaveCluster(ctx, recovery.RouteRestore)
	}
	local.history = h
	local.cluster = current
	local.number = current.backups + 1
	local.markers = len(current.markers)

	given, givenOwn, givenSource, givenRecord := h.backup, rec.Own, rec.Source, rec.Restoration
	h.backup = local
	rec.Own = &evidence.OwnCode{Restore: r.code.Name}
	err = r.checkData(ctx, e, result, asked)
	if errors.As(err, new(*evidence.ViolationError)) || err == nil && rec.Own.At < given.before.RestorePoint {
		h.backup, rec.Own, rec.Source, rec.Restoration = given, givenOwn, givenSource, givenRecord
		return mismatch
	}
	rec.Snapshot = nil
	rec.Down.Flushed = nil
	e.drill.Note(fmt.Sprintf("in %s, %s restored the newer data of %s instead of the backup", e.position, r.code.Name, name))
	return err
}
