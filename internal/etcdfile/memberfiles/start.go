package memberfiles

import (
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Answer is the answer to a question that the files may leave open.
type Answer int

// The answers.
const (
	Unknown Answer = iota
	Yes
	No
)

// WouldStart reports whether the cluster's etcd would get through its startup on the files, and the reason if it would not. etcd also
// starts on some files that have lost writes; see WALProblem. The rules follow server/etcdserver/bootstrap.go.
func (f *Files) WouldStart() (answer Answer, reason string) {
	if f.WAL == nil || f.IsRunning() { // without a WAL, the settings and the other members decide
		return Unknown, ""
	}
	reaction := f.WAL.Startup.Reaction
	switch {
	case reaction == wal.Refuses && len(f.WAL.Damage) > 0:
		return No, f.WALProblem()
	case f.cannotOpenDatabase():
		return No, "its database is corrupt"
	case reaction == wal.Refuses, reaction == wal.Unpredictable, f.Database != nil && !f.Database.IsIntact() && !f.hasEmptyDatabase():
		return Unknown, ""
	}
	var inWAL wal.Position
	for _, p := range f.WAL.Startup.Snapshots {
		if p.Index > 0 {
			inWAL = p
		}
	}
	withFile, _ := f.startSnapshot()
	newAnswer, newReason := f.wouldStartFrom(inWAL.Index)
	answer, reason = f.wouldStartFrom(withFile.Index)
	version := f.Version()
	switch {
	case etcdversion.StartsFromWALSnapshot(version):
		return newAnswer, newReason
	case !etcdversion.StartsFromSnapshotFile(version) && answer != newAnswer:
		return Unknown, ""
	case answer == Yes && reaction == wal.AcceptsIfRecent && etcdversion.MayRefuseTruncatedWAL(version):
		return Unknown, ""
	}
	return answer, reason
}

// hasEmptyDatabase reports whether the database file has the size 0, which etcd treats like a missing file.
func (f *Files) hasEmptyDatabase() bool {
	return f.Database != nil && errors.Is(f.Database.Err, recovery.ErrEmpty)
}

// cannotOpenDatabase reports whether the database has no valid meta page. Other damage may or may not stop etcd, which verifies less at
// startup than an Examiner does.
func (f *Files) cannotOpenDatabase() bool {
	return f.Database != nil && errors.Is(f.Database.Err, recovery.ErrNotBolt)
}

// wouldStartFrom is WouldStart for an etcd that starts from the Raft snapshot at an index, or from the first entry if that is 0.
func (f *Files) wouldStartFrom(snapshot uint64) (Answer, string) {
	log := f.WAL.Startup
	var applied uint64
	if f.Database.IsIntact() {
		applied = f.Database.RaftIndex
	}
	received := f.Received[snapshot]
	switch {
	case snapshot == 0 && log.OldestFile > 0:
		return No, "it has no valid Raft snapshot, and its WAL does not start with the first entry"
	case log.OldestFile > snapshot, log.Last > snapshot && log.First > snapshot+1, log.Commit > max(log.Last, snapshot):
		return No, fmt.Sprintf("its WAL lacks entries after its Raft snapshot at index %d", snapshot)
	case applied >= snapshot, received.IsIntact():
		return Yes, ""
	case received != nil:
		return Unknown, ""
	case applied == 0:
		return No, "its database is missing or empty"
	}
	return No, fmt.Sprintf("its database ends at index %d, before its Raft snapshot at index %d", applied, snapshot)
}
