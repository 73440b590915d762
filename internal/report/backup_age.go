package report

import (
	"fmt"
	"time"
)

// The values of Backup.AgeSource. Package intake chooses the source. It uses a timestamp stored in the backup (the user's canary key or a
// Kubernetes heartbeat) if there is one, and otherwise the oldest of the times in the file name, the archive entry and the file system.
const (
	ageFromCanary    = "canary"
	ageFromHeartbeat = "heartbeat"
	ageFromName      = "name"
	ageFromArchive   = "archive"
	ageFromModified  = "modified"
)

// maxFuture is how far in the future a backup's timestamp may be and still give an age of 0. A file name may contain a local time, and
// time zones are up to 14 hours ahead of UTC.
const maxFuture = 14 * time.Hour

// backupAge returns the age of the backup at the start of the drill, or the reason why it is unknown.
func (r Report) backupAge() (age time.Duration, unknown string) {
	b := r.Backup
	source := b.AgeSource
	switch {
	case len(r.Phases) == 0:
		return 0, "the backup was not read"
	case b.Canary != "" && source != ageFromCanary:
		return 0, fmt.Sprintf("the key %q does not contain a timestamp", b.Canary)
	case b.Canary == "" && b.Taken != nil:
		return 0, "the snapshot was saved for this test"
	case b.Canary == "" && b.Mistimed != "":
		return 0, b.Mistimed
	case source == "" && b.Given == "-":
		return 0, "a piped backup has no name or modification time, so download it to a file under its own name and check that file"
	case source == "":
		return 0, "the backup has no timestamp"
	}
	age = r.Phases[0].StartedAt.Round(0).Sub(b.AgeSince.Round(0)) // Round(0) removes the monotonic clock
	if age < -maxFuture {
		return 0, "the backup's timestamp is in the future"
	}
	return max(age, 0), ""
}

// AgeEvidence describes the source of the backup's age, for example "the timestamp in its name". It is empty if there is none.
func (b *Backup) AgeEvidence() string {
	source := b.AgeSource
	switch {
	case source == ageFromCanary:
		return fmt.Sprintf("the timestamp in the key %q", b.Canary)
	case b.Taken != nil:
		return ""
	case source == ageFromHeartbeat:
		return "the newest Kubernetes heartbeat"
	case source == ageFromName:
		return "the timestamp in its name"
	case source == ageFromArchive:
		return "the timestamp of its archive entry"
	case source == ageFromModified && b.Form == "directory":
		return "the modification time of its newest file"
	case source == ageFromModified:
		return "the file's modification time"
	}
	return source
}

// lossSinceBackup answers "How much is lost?" for a backup without a record of the writes. The answer is its age, if known.
func (r Report) lossSinceBackup() (short, text string) {
	age, unknown := r.backupAge()
	if unknown != "" {
		return "UNKNOWN", "all writes made after the backup; " + unknown
	}
	since := r.Backup.AgeSince
	source := r.Backup.AgeSource
	if source == ageFromCanary || source == ageFromHeartbeat {
		return formatAge(age), "since " + r.Backup.AgeEvidence() + " in the backup (" + FormatTime(since) + ")"
	}
	text = "since the backup was saved at " + FormatTime(since) + " (based on " + r.Backup.AgeEvidence()
	if source == ageFromModified {
		text += ", which can change when the file is copied"
	}
	return formatAge(age), text + ")"
}

// ageLines returns a line with the backup's age and its source. It supplements an answer to "How much is lost?" that does not state the age
// itself. It returns nil if the age is unknown.
func (r Report) ageLines() []string {
	if r.Backup == nil {
		return nil
	}
	age, unknown := r.backupAge()
	if unknown != "" {
		return nil
	}
	return []string{"the backup is " + formatAge(age) + " old, based on " + r.Backup.AgeEvidence()}
}
