package verify

import "fmt"

// BackupTools describes how the drill's snapshot was saved, and what the build's snapshot status made of it.
type BackupTools struct {
	// Save is the command that saved the snapshot. It is empty if etcd-drill's own client did.
	Save string `json:"save,omitempty"`
	// Revision is the snapshot's revision, and MemberRevision that of its Member just before the save. Formats before 9 have neither.
	Revision       int64  `json:"revision,omitempty"`
	Member         string `json:"member,omitempty"`
	MemberRevision int64  `json:"memberRevision,omitempty"`
	// Status is nil if snapshot status did not run.
	Status *SnapshotStatus `json:"status,omitempty"`
	// Unavailable is the reason why the runtime or the build cannot run one of the tools, or empty.
	Unavailable string `json:"unavailable,omitempty"`
}

// SnapshotStatus is the result of running snapshot status on a writable copy of a snapshot.
type SnapshotStatus struct {
	Command string `json:"command"`
	// Failure describes how the command failed, and completes a sentence that starts with it. It is usually empty.
	Failure  string         `json:"failure,omitempty"`
	Reported *SnapshotFacts `json:"reported,omitempty"`
	// Read is etcd-drill's own reading of the snapshot. It counts the live keys.
	Read *SnapshotFacts `json:"read,omitempty"`
	// Entries is the number of entries in all buckets, which etcd before 3.6 reports as the number of keys. It is 0 for later versions.
	Entries int64 `json:"entries,omitempty"`
	// DigestBefore and DigestAfter are the SHA-256 digests of the copy.
	DigestBefore string `json:"digestBefore"`
	DigestAfter  string `json:"digestAfter"`
}

// SnapshotFacts is the output of snapshot status, with its JSON field names.
type SnapshotFacts struct {
	Hash      uint32 `json:"hash"`
	Revision  int64  `json:"revision"`
	Keys      int64  `json:"totalKey"`
	SizeBytes int64  `json:"totalSize"`
}

// checkBackupTools checks that the snapshot was current, and that snapshot status described it correctly and left it unchanged.
func (j *judge) checkBackupTools() {
	tools := j.ev.Tools
	if tools == nil {
		return
	}
	if tools.Revision < tools.MemberRevision { // a member commits its database before it sends it (server/storage/backend, Snapshot)
		j.findings.fail(CheckPrefix, Finding{Kind: Outdated, Revision: tools.MemberRevision},
			"the snapshot ends at revision %d, but %s had reached revision %d before the save", tools.Revision, tools.Member, tools.MemberRevision)
	}
	if tools.Status != nil {
		j.checkSnapshotStatus(*tools.Status)
	}
	switch {
	case tools.Unavailable != "":
		j.findings.waive(CheckBackupTools, "", NoTools)
	case tools.Save != "" && tools.Status != nil && tools.Status.isComplete():
		j.findings.pass(CheckBackupTools, "", 1)
	}
}

func (s SnapshotStatus) isComplete() bool {
	return s.Reported != nil && s.Read != nil && s.DigestBefore != "" && s.DigestAfter != ""
}

func (j *judge) checkSnapshotStatus(s SnapshotStatus) {
	fail := func(format string, args ...any) {
		j.findings.fail(CheckBackupTools, Finding{Kind: BadBackup}, "`%s` %s", s.Command, fmt.Sprintf(format, args...))
	}
	if s.Failure != "" {
		fail("%s, although the snapshot is intact", s.Failure)
	}
	if !s.isComplete() {
		return
	}
	if s.DigestAfter != s.DigestBefore {
		fail("modified the snapshot: its SHA-256 changed from %s to %s", s.DigestBefore, s.DigestAfter)
	}
	got, want := *s.Reported, *s.Read
	if s.Entries != 0 && got.Keys != want.Keys {
		want.Keys = s.Entries
	}
	for _, field := range []struct {
		name      string
		got, want int64
	}{
		{name: "revision", got: got.Revision, want: want.Revision},
		{name: "number of keys", got: got.Keys, want: want.Keys},
		{name: "size", got: got.SizeBytes, want: want.SizeBytes},
		{name: "hash", got: int64(got.Hash), want: int64(want.Hash)},
	} {
		if field.got != field.want {
			fail("reports %d as the snapshot's %s, which is %d", field.got, field.name, field.want)
		}
	}
}

func (j *judge) backupToolsClaim() Claim {
	tools := j.ev.Tools
	text := "etcd-drill's own client saved the snapshot"
	if tools.Save != "" {
		text = "`" + tools.Save + "` saved the snapshot"
	}
	failed := j.findings.failures[CheckBackupTools] > 0
	switch {
	case tools.Status != nil && failed:
		text += "; `" + tools.Status.Command + "` failed the check"
	case tools.Status != nil:
		text += "; `" + tools.Status.Command + "` reported its revision, keys, size and hash correctly, and left it unchanged"
	default:
		text += "; snapshot status did not run"
	}
	if tools.Unavailable != "" && !failed {
		return skippedClaim(CheckBackupTools, text+" ("+tools.Unavailable+")")
	}
	return j.findings.claim(CheckBackupTools, text)
}
