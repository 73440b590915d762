package intake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/backups/outline"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/blob"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// maxTrialBytes is the approximate limit on the data that is extracted to compare backups, unless Offer.CompareAll is set. The newest and
// the oldest backup of each job, which is a series of backups whose names differ only in the time, are extracted regardless of this limit,
// and so is the latest job's previous one.
const maxTrialBytes = int64(256) << 20

// smallBytes is the amount of data whose extraction takes about as long as the fixed work for a file. It is added to each file's share of
// maxTrialBytes, and smaller backups are outlined together.
const smallBytes = 1 << 20

// trials extracts the compressed backups of a directory one at a time. Only the first stays extracted, because it is usually chosen.
type trials struct {
	u          *unpacker
	compressed []*Backup // newest first
	done       map[*Backup]bool
	budget     int64
	hasKept    bool
	// pending are the extracted backups that have no outline yet.
	pending      []*Backup
	pendingBytes int64
}

// extractCompressed reads the compressed backups among the sorted files.
func (u *unpacker) extractCompressed(files []*Backup) error {
	t := trials{u: u, done: map[*Backup]bool{}, budget: maxTrialBytes}
	t.compressed = slices.DeleteFunc(slices.Clone(files), func(b *Backup) bool { return b.kind != kindCompressed || b.split != nil })
	if err := t.readRecent(); err != nil {
		return err
	}
	if err := t.outlinePending(); err != nil {
		return err
	}
	return t.readOldest()
}

// readRecent reads backups until the budget is used up. After that, it reads each job's files, newest first, until one contains a database.
// If none does, all of the job's files are extracted, so none is mistaken for a backup.
func (t *trials) readRecent() error {
	seenJobs := map[string]bool{}
	var newest *Backup // set until its predecessor has been extracted
	for _, backup := range t.compressed {
		isPredecessor := newest != nil && newest.job == backup.job
		if t.budget <= 0 && !t.u.offer.CompareAll && seenJobs[backup.job] && !isPredecessor {
			continue
		}
		if err := t.read(backup); err != nil {
			return err
		}
		if backup.kind == kindForeign {
			continue
		}
		if len(seenJobs) == 0 {
			newest = backup
		} else if isPredecessor && !backup.isRuledOut {
			newest = nil
		}
		seenJobs[backup.job] = true
	}
	return nil
}

// readOldest reads the oldest backup of each job that is not corrupt.
func (t *trials) readOldest() error {
	seenJobs := map[string]bool{}
	for _, backup := range slices.Backward(t.compressed) {
		if seenJobs[backup.job] {
			continue
		}
		if err := t.read(backup); err != nil {
			return err
		}
		if err := t.outlinePending(); err != nil { // it may turn out to be corrupt
			return err
		}
		seenJobs[backup.job] = !backup.isRuledOut
	}
	return nil
}

// read extracts a backup unless it already has. A problem with the backup is recorded in it, and is not an error.
func (t *trials) read(backup *Backup) error {
	if t.done[backup] {
		return nil
	}
	t.done[backup] = true
	if t.hasKept {
		t.u.showStatus(fmt.Sprintf("extracting %d of %d", len(t.done), len(t.compressed)))
	}
	written := t.u.tryExtract(backup)
	t.budget -= written + smallBytes
	backup.checkLength()
	switch {
	case t.u.ctx.Err() != nil:
		return context.Cause(t.u.ctx)
	case !t.hasKept && backup.kind != kindForeign:
		t.hasKept = true
	case !isUsable(backup) || t.u.offer.Worker.Path == "":
		backup.removeTrial()
		backup.db = ""
	default:
		t.pending = append(t.pending, backup)
		if t.pendingBytes += written; t.pendingBytes >= smallBytes {
			return t.outlinePending()
		}
	}
	return nil
}

// outlinePending reads everything that the choice needs from the pending backups, and replaces their extracted files with outlines.
func (t *trials) outlinePending() error {
	if err := t.u.peek(t.pending); err != nil {
		return err
	}
	for _, backup := range t.pending {
		var path string
		if isUsable(backup) {
			path = t.u.writeOutline(backup)
		}
		backup.removeTrial()
		backup.db = path
		backup.isOutlined = path != ""
	}
	t.pending = nil
	t.pendingBytes = 0
	return nil
}

// writeOutline returns the path of an extracted backup's outline. If it fails, the path is empty and the backup has a Problem.
func (u *unpacker) writeOutline(backup *Backup) string {
	backup.hasBadHash = blob.HasBadHash(backup.db)
	dir, err := u.newDir("outline-")
	path := filepath.Join(dir, "db")
	if err == nil {
		err = outline.Write(path, backup.db)
	}
	if err == nil {
		return path
	}
	_ = filetree.RemoveAll(dir) // as in removeTrial
	if backup.isIntact() {
		backup.Found(backup.Source, err)
	}
	return ""
}

// showStatus reports the progress of the comparison.
func (u *unpacker) showStatus(details string) {
	if u.offer.Status != nil {
		u.offer.Status("comparing the backups (to skip this, specify one file): " + details)
	}
}

// tryExtract extracts a backup into a new directory and records the outcome in the backup. It uses a copy of the unpacker, whose state
// unpackEntry adopts if this backup is chosen. It returns the number of bytes written.
func (u *unpacker) tryExtract(backup *Backup) int64 {
	trial := *u
	trial.writtenBytes = 0
	trial.result.notes = nil
	trial.result.Packing = slices.Clone(u.result.Packing)
	trial.result.fileStates = maps.Clone(u.result.fileStates)
	start := time.Now()
	trial.offer.Dir, backup.trialErr = u.newDir("look-")
	if backup.trialErr == nil {
		backup.trialErr = trial.unpackEntry(backup)
	}
	if backup.trialErr == nil {
		backup.Extracted(trial.result)
	}
	backup.Found(recovery.Source{}, backup.trialErr)
	backup.isRuledOut = backup.isRuledOut || errors.As(backup.trialErr, new(truncatedError))
	backup.trial = &trial
	backup.db = trial.result.Path
	backup.extractTime = time.Since(start)
	return trial.writtenBytes
}

// removeTrial removes a backup's extracted files or its outline, unless unpackEntry has adopted them. Offer.Dir is removed later in any
// case, so errors are ignored.
func (b *Backup) removeTrial() {
	if b.trial != nil {
		_ = filetree.RemoveAll(b.trial.offer.Dir)
	}
	if b.isOutlined {
		_ = filetree.RemoveAll(filepath.Dir(b.db))
	}
	b.trial = nil
	b.extractTime = 0
}

// removeTrials calls removeTrial for all files except one, which may be nil.
func removeTrials(files []*Backup, except *Backup) {
	for _, backup := range files {
		if backup != except {
			backup.removeTrial()
		}
	}
}
