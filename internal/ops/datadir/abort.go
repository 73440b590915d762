package datadir

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// Abort cancels the pending job, and puts back any of the member's data that the job has moved. It does nothing if no job is pending. It
// returns ErrPending unless the job is Cancelable; finish the job and then undo it.
//
// If some of the member's data has been removed since the exchange began, etcd remains blocked; see Status.Guards.
func (d *Dir) Abort() error {
	if d.journal.Pending == nil {
		return nil
	}
	r := *d.journal.Pending
	if err := d.checkSameLayout(r); err != nil {
		return err
	}
	if !d.job(r).Cancelable {
		return fmt.Errorf("%w: the member's data is already being replaced", ErrPending)
	}
	if r.Phase == Exchanging {
		return d.rollBack(r)
	}
	if err := errors.Join(d.removeOwnGuards(r), d.remove(marker(d.slot(r.In), r))); err != nil {
		return err
	}
	return d.forget(r)
}

// forget removes a job and its staged data.
func (d *Dir) forget(r record) error {
	if r.Kind == Restore { // first, because a full disk may have no room for the journal
		for _, root := range d.slot(stagingName).roots() {
			if err := d.discard(root); err != nil {
				return fmt.Errorf("remove the staged data: %w", err)
			}
		}
	}
	return d.save(journal{History: d.journal.History})
}

// discard removes a staging directory that the journal still refers to. It renames the directory first, so that a crash cannot
// leave partial data under the original name.
func (d *Dir) discard(root string) error {
	trash := root + discardedSuffix
	if exists(root) {
		if err := d.rename(root, trash); err != nil {
			return err
		}
	}
	return filetree.RemoveAll(trash)
}

// rollBack cancels an exchange that has begun. It goes backward through the states of the exchange, so an interrupted rollback is the same
// as an interrupted exchange.
func (d *Dir) rollBack(r record) error {
	in := d.slot(r.In)
	// The incoming data may be deleted only if it has certainly never been the member's data.
	unused := r.Kind == Restore && !d.job(r).Broken
	if r.Method != atomicExchange {
		if err := d.moveBack(&r); err != nil {
			return err
		}
	}
	guard := d.placeGuards
	if r.isOutIn(d.live()) {
		guard = func() error { return d.removeOwnGuards(r) }
	}
	if err := guard(); err != nil {
		return err
	}
	if unused {
		if err := d.renameSlot(in, d.slot(stagingName)); err != nil {
			return err
		}
	}
	if err := errors.Join(d.forget(r), d.remove(marker(in, r))); err != nil {
		return err
	}
	if r.Kind == Restore {
		remains := d.slot(keptPrefix + "cancel-" + strings.TrimPrefix(r.In, incomingPrefix))
		if err := (mover{Dir: d, aside: filepath.Dir(remains.member)}).move(in, remains); err != nil {
			return err
		}
	}
	removeEmptySlot(in)
	removeEmptySlot(d.slot(r.Out))
	return nil
}

// moveBack reverses the moves of a guarded exchange.
func (d *Dir) moveBack(r *record) (err error) {
	var locks lockSet
	defer func() { err = errors.Join(err, locks.release()) }()
	out := d.slot(r.Out)
	if err := d.rescueWALs(); err != nil {
		return err
	}
	if err := locks.acquire(d.live(), out); err != nil {
		return err
	}
	if err := d.ensureGuards(); err != nil {
		return err
	}
	if r.Method == movingIn {
		if err := d.moveOut(d.slot(r.In)); err != nil {
			return err
		}
		r.Method = movingOut
		if err := d.savePending(*r); err != nil {
			return err
		}
	}
	return d.moveIn(out, out)
}

// isSwapped reports whether the job's atomic exchange has taken place. The marker moves with the incoming data, but may have been removed
// together with it.
func (p paths) isSwapped(r record) bool {
	in := p.slot(r.In)
	return r.Method == atomicExchange && !exists(marker(in, r)) &&
		(exists(marker(p.live(), r)) || exists(p.slot(r.Out).member) || in.content().DB)
}

// isBroken reports whether data that an interrupted exchange has yet to put in place has been removed.
func (p paths) isBroken(r record) bool {
	if p.isSwapped(r) {
		return false
	}
	places := []place{p.slot(r.In), p.kept(r.In)}
	if r.Kind == Restore {
		places = append(places, p.slot(stagingName))
	}
	if r.Method == movingIn {
		places = append(places, p.live())
	}
	missing := r.InContent
	marked := r.Method != atomicExchange
	for _, place := range places {
		found := place.content()
		missing = content{DB: missing.DB && !found.DB, WAL: missing.WAL && !found.WAL}
		marked = marked || exists(marker(place, r))
	}
	return missing != content{} || !marked || countSegments(places...) < r.InSegments
}
