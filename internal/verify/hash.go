package verify

import (
	"fmt"
	"slices"
)

// memberDiffers records that a member's keys or history differ from the reference. Clients see the difference even if HashKV is equal.
func (j *judge) memberDiffers(f Finding, format string, args ...any) {
	if j.ev.Origin == nil && j.sameHash(f.Member) { // with an Origin, the old cluster's hash is unknown
		format += ", although both have the same HashKV"
	}
	j.findings.fail(claimMembers, f, format, args...)
}

// hashDiffers records that a member's HashKV differs from the reference's. If the keys and history are the same, HashKV itself is broken
// and cannot be trusted to detect diverged members.
func (j *judge) hashDiffers(m Member) {
	f := Finding{Kind: Diverged, Member: m.Name, Revision: j.ref.readAt()}
	text := fmt.Sprintf("member %s has HashKV %d at revision %d, but %s has %d",
		m.Name, m.HashKV, j.ref.readAt(), j.hashReferenceName(), j.ref.hashKV)
	if j.sameData(m) {
		f.Kind = WrongHash
		text += ", although their keys and history are the same"
	}
	j.findings.fail(claimMembers, f, "%s", text)
}

// hashRangeDiffers reports whether a member's HashKV covers different revisions than the backup's. For a compacted revision, etcd returns
// the hash from before the compaction until it is restarted. Only the user's runbook can have compacted the cluster.
func (j *judge) hashRangeDiffers(m Member) bool {
	return j.ev.Runbook != nil && j.ev.Source != nil && !j.ref.compactedSince() && m.HashFrom != 0 &&
		max(m.HashFrom, 0) != max(j.ev.Source.HashFrom, 0)
}

// hashReferenceName returns the name of the backup or member whose HashKV the members are compared with.
func (j *judge) hashReferenceName() string {
	if j.ref.compactedSince() {
		return "member " + j.ev.Restored[j.ev.referenceAt()].Name
	}
	return j.ref.name()
}

// sameHash reports whether the named member has the same HashKV as the reference, at the same revision.
func (j *judge) sameHash(name string) bool {
	return slices.ContainsFunc(j.ev.Restored, func(m Member) bool {
		return m.Name == name && m.ReadAt == j.ref.readAt() && m.HashKV == j.ref.hashKV
	})
}

// sameData reports whether all data that HashKV covers was read from the member and equals the reference.
func (j *judge) sameData(m Member) bool {
	return !j.findings.failedMembers[m.Name] && m.Name != j.ref.member && j.ref.complete && m.Extent == Everything &&
		m.ReadAt == j.ref.readAt() && m.Keyspace != nil && (m.History != nil || j.ref.bumped())
}
