package intake

import (
	"time"

	"github.com/etcd-drill/etcd-drill/recovery"
)

const (
	// firstYear is the earliest plausible year for a backup; etcd 3.0 was released in 2016. Archives and copy tools write earlier
	// times, such as 1970 or 1980, for "unknown".
	firstYear = 2015
	// maxZoneOffset is the largest difference between a local time and UTC.
	maxZoneOffset = 14 * time.Hour
)

// TimeSource identifies the evidence that a backup's age is based on. Its values appear in JSON output.
type TimeSource string

// The time sources.
const (
	FromCanary    TimeSource = "canary"    // the time stored in the canary key
	FromHeartbeat TimeSource = "heartbeat" // the newest Kubernetes heartbeat
	FromName      TimeSource = "name"      // the time in the file or directory name
	FromArchive   TimeSource = "archive"   // the time in a tar or zip entry or in a gzip header
	FromModified  TimeSource = "modified"  // the modification time of the file, or of the newest file in a data directory
)

// Description returns a short noun phrase for the source, such as "modification time". It is empty for an unknown source.
func (s TimeSource) Description() string {
	return map[TimeSource]string{
		FromCanary:    "canary key",
		FromHeartbeat: "Kubernetes heartbeat",
		FromName:      "timestamp in the name",
		FromArchive:   "archive entry",
		FromModified:  "modification time",
	}[s]
}

// BackupTime is the time from which a backup's age is measured. The zero value means that the age is unknown.
type BackupTime struct {
	At     time.Time
	Source TimeSource
}

// Time returns the time from which the backup's age is measured. source is the result of Check.
func (r Received) Time(source recovery.Source) BackupTime {
	return backupTime(source, r.timestamps).BackupTime
}

// timestamp is one piece of evidence for when a backup was taken.
type timestamp struct {
	BackupTime
	// zoneless is set for a local time in an unknown zone. At reads it as UTC, so the result does not depend on this machine's zone.
	zoneless bool
}

func exactTimestamp(at time.Time, source TimeSource) timestamp {
	return timestamp{At: at, Source: source}
}

// latest returns the latest instant that the timestamp can represent.
func (s timestamp) latest() time.Time {
	if s.zoneless {
		return s.At.Add(maxZoneOffset)
	}
	return s.At
}

// backupTime determines when a backup was taken. docs/backup-formats.md describes this for users under "Backup age".
//
// Evidence inside the database takes precedence. Otherwise the oldest timestamp is used, because copying, renaming and archiving a backup
// can only add later times. A timestamp without a zone is used only if it is the oldest in every possible zone.
func backupTime(source recovery.Source, timestamps []timestamp) timestamp {
	switch {
	case source.Canary != "" && source.Heartbeat.IsZero():
		return timestamp{} // the user asked for the canary key, so weaker evidence must not replace it
	case source.Canary != "":
		return exactTimestamp(source.Heartbeat, FromCanary)
	case !source.Heartbeat.IsZero():
		return exactTimestamp(source.Heartbeat, FromHeartbeat)
	}
	var oldest timestamp
	for _, s := range timestamps {
		if s.At.UTC().Year() < firstYear {
			continue
		}
		winsTie := s.latest().Equal(oldest.latest()) && oldest.zoneless // prefer a time with a known zone
		if oldest.At.IsZero() || s.latest().Before(oldest.latest()) || winsTie {
			oldest = s
		}
	}
	return oldest
}
