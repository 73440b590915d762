package datadir

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Request describes a restore.
type Request struct {
	// Plan identifies the restore. It is opaque to this package.
	Plan string
	// Meta is stored in the journal, and returned in Job.Meta.
	Meta map[string]string
}

// Stage starts a restore. It calls restore, which must create a member's data in the directories of target, as etcdutl snapshot restore
// does. These directories do not exist yet. Stage then gives the new files the owner and permissions of the member's current files and
// syncs them. It does not touch the member's data, so etcd may be running. After an error, nothing is left behind.
//
// If a restore with the same plan is pending, Stage does nothing. It returns ErrPending if a different job is pending, and ErrCompleted
// if the restore that is in effect has the same plan.
func (d *Dir) Stage(ctx context.Context, request Request, restore func(ctx context.Context, target Layout) error) error {
	if pending := d.journal.Pending; pending != nil {
		if pending.Kind != Restore || pending.Plan != request.Plan {
			return ErrPending
		}
		if pending.Phase != Staged || d.slot(stagingName).content() == complete() {
			return nil
		}
		if err := d.Abort(); err != nil { // the staged data is gone, so stage it again
			return err
		}
	}
	if d.Status().Completed(request.Plan) {
		return ErrCompleted
	}
	r := d.newRecord(Restore, request)
	r.InContent = complete()
	err := d.fillStaging(ctx, restore)
	if err == nil {
		err = d.savePending(r)
	}
	if err != nil {
		return errors.Join(err, d.removeTemporary())
	}
	return nil
}

func (d *Dir) fillStaging(ctx context.Context, restore func(context.Context, Layout) error) error {
	for _, store := range d.stores() {
		if err := d.makeDir(store); err != nil {
			return fmt.Errorf("create the staging directory: %w", err)
		}
	}
	staging := d.slot(stagingName)
	if err := restore(ctx, staging.layout()); err != nil {
		return err
	}
	d.step()
	if staging.content() != complete() {
		return fmt.Errorf("%w: the restore did not create a database and a WAL", ErrIncomplete)
	}
	if err := d.adopt(staging); err != nil {
		return fmt.Errorf("prepare the restored data: %w", err)
	}
	return context.Cause(ctx)
}

// StageUndo starts an undo of the restore that Status.Undoable returns. meta is stored in the journal. If the member had no data before
// that restore, it has none after the undo. etcd may be running.
//
// If an undo is pending, StageUndo does nothing. If a restore is pending, it returns ErrPending; abort or finish that restore first. It
// returns ErrIncomplete if the kept data has been removed.
func (d *Dir) StageUndo(meta map[string]string) error {
	if pending := d.journal.Pending; pending != nil {
		if pending.Kind == Undo {
			return nil
		}
		return ErrPending
	}
	for _, restored := range slices.Backward(d.journal.History) {
		if !restored.inEffect() {
			continue
		}
		if err := d.checkSameLayout(restored); err != nil {
			return err
		}
		if err := d.rescueWALs(); err != nil {
			return err
		}
		r := d.newRecord(Undo, Request{Plan: restored.Plan, Meta: meta})
		r.In = restored.Out
		r.InContent = restored.OutContent
		if err := checkContent(d.slot(r.In), r.InContent); err != nil {
			return err
		}
		return d.savePending(r)
	}
	return ErrNothingToUndo
}

// newRecord returns a staged job. Its slot names are unique even if the journal was lost while a separate WAL directory survived.
func (d *Dir) newRecord(kind Kind, request Request) record {
	now := time.Now().UTC()
	id := now.Format("20060102T150405Z") + "-" + strings.ToLower(rand.Text()[:4])
	return record{
		Kind: kind, Phase: Staged, Plan: request.Plan, Meta: maps.Clone(request.Meta), Time: now,
		SeparateWAL: d.separateWAL,
		WALDir:      d.wal,
		WasGuarded:  len(d.guards()) > 0,
		In:          incomingPrefix + id,
		Out:         keptPrefix + string(kind) + "-" + id,
	}
}

func checkContent(slot place, want content) error {
	switch got := slot.content(); {
	case want.DB && !got.DB:
		return fmt.Errorf("%w: %s is missing", ErrIncomplete, slot.db())
	case want.WAL && !got.WAL:
		return fmt.Errorf("%w: there is no WAL in %s", ErrIncomplete, slot.wal)
	}
	return nil
}
