package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func removeMatches(t *testing.T, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		matches, err := filepath.Glob(pattern)
		check(t, err)
		for _, path := range matches {
			check(t, os.RemoveAll(path))
		}
	}
}

// settle ends the pending job as the restore command does.
func settle(t *testing.T, d *Dir, _ string) {
	t.Helper()
	switch pending := d.Status().Pending; {
	case pending == nil:
	case pending.Phase == Staged || pending.Broken:
		check(t, d.Abort())
	default:
		check(t, d.Commit(t.Context()))
		check(t, d.Finish())
	}
}

func TestInterruptedRollbackKeepsTheOldData(t *testing.T) {
	for steps := 1; ; steps++ {
		h := newHost(t, "WAL elsewhere")
		check(t, writeMember(h.Layout, "old"))
		h.crashWhen(t, restore, func() bool { return h.status(t).DB != "" && exists(h.DataDir+"/member/snap/new.snap") })
		removeMatches(t, h.WALDir+"/etcd-drill")
		crashed := h.crashAfter(t, steps, settle, "")
		h.run(t, settle, "")
		wantData(t, h.Layout, "old")
		if !crashed {
			return
		}
	}
}

func TestAbortKeepsTheGuardsOfALostJournal(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	check(t, writeMember(h.Layout, "old"))
	h.crashWhen(t, restore, func() bool { return h.status(t).DB == "" })
	removeMatches(t, h.DataDir+"/etcd-drill/journal.json")
	h.run(t, func(t *testing.T, d *Dir, plan string) { check(t, errors.Join(stage(t, d, plan), d.Abort())) }, "next")
	if !exists(resolved(t, h.Layout).startGuard()) {
		t.Error("etcd could start on a WAL without a database")
	}
}

func TestFailedStartDoesNotDisplaceTheKeptDatabase(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	check(t, writeMember(h.Layout, "old"))
	h.crashWhen(t, restore, func() bool { return h.status(t).DB == "" })
	check(t, errors.Join(os.MkdirAll(filepath.Dir(h.DB()), 0o700), os.WriteFile(h.DB(), []byte("blank"), 0o600)))
	h.run(t, restore, "new")
	h.run(t, undo, "new")
	wantData(t, h.Layout, "old")
}

func TestInterruptedJobRequiresItsWALDirectory(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	check(t, writeMember(h.Layout, "old"))
	h.crashWhen(t, restore, func() bool { return h.status(t).DB == "" })
	h.WALDir += "2"
	h.run(t, func(t *testing.T, d *Dir, _ string) { wantError(t, d.Abort(), ErrLayout) }, "")
}

func TestUndoWorksAfterEtcdHasDeletedTheWALDirectory(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	check(t, writeMember(h.Layout, "old"))
	h.run(t, restore, "new")
	check(t, os.RemoveAll(h.WALDir))
	h.run(t, undo, "new")
	wantData(t, h.Layout, "old")
}
