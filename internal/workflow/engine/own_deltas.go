package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/mistake"
	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// This file gives a backup command's background process the time to save deltas. The comparison with the old cluster decides whether any
// were restored.

// awaitDeltas runs "wait: deltas" for the current cluster's last backup.
func (e *engine) awaitDeltas(ctx context.Context) (err error) {
	startedAt := time.Now()
	defer e.untimed()()
	if !e.usesOwnCode() {
		e.drill.Note("deltas were not tested: the run has no --backup-command")
		return nil
	}
	lastWrite := startedAt
	if h := e.history; h.resumeWriters != nil {
		lastWrite = h.lastWrite
	}
	for name, backup := range e.backups {
		if e.old != nil && backup.cluster == e.old && backup.number == e.old.backups {
			backup.whyNoDeltas, err = backup.awaitDeltas(ctx, lastWrite)
			backup.hasDeltas = backup.whyNoDeltas == ""
			e.backups[name] = backup
			return err
		}
	}
	return problem.Next(errors.New("the cluster has no backup, so there are no deltas to wait for"), "Add a backup step before this one")
}

// awaitDeltas waits for the deltas up to the given time, and returns the reason if there are none.
func (b namedBackup) awaitDeltas(ctx context.Context, lastWrite time.Time) (whyNone string, _ error) {
	if b.code == "" {
		return "the backup is not from your code", nil
	}
	if !ownrecovery.HasProcess(ctx, b.source.Path) {
		return b.code + " has no process running", nil
	}
	changed, err := ownrecovery.AwaitDeltas(ctx, b.source.Path, lastWrite)
	if !changed {
		return fmt.Sprintf("%s left a process running, but the backup's directory did not change within %s after the last write. "+
			"Save deltas sooner, or add a longer wait step", b.code, ownrecovery.DeltaTimeout), err
	}
	return "", err
}

// hasWriter reports whether a process that the backup's code has left running writes to the backup's directory, unlike gpg's agent. While
// a member responds, that process gets as much time as for a delta.
func (e *engine) hasWriter(ctx context.Context, b namedBackup) (bool, error) {
	if !b.hasProcess {
		return false, nil
	}
	timeout := ownrecovery.DeltaTimeout
	if len(e.state.Responding()) == 0 {
		timeout = 0
	}
	return ownrecovery.AwaitWrite(ctx, b.source.Path, b.lastChange, timeout)
}

// freezeBackups replaces each of a stopped cluster's backups that has a process with a copy. The next cluster has the same addresses, so
// that process could add its writes, and a second restore would no longer get the same backup.
func (e *engine) freezeBackups(ctx context.Context, old *oldCluster) {
	for name, backup := range e.backups {
		if backup.cluster != old || !backup.hasProcess {
			continue
		}
		frozen := backup.source.Path + "-copy"
		if mistake.CopyStore(ctx, backup.source.Path, frozen) == nil { // a directory that cannot be copied stays in use
			backup.frozen = frozen
			e.backups[name] = backup
		}
	}
}
