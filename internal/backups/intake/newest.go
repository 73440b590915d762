package intake

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

const (
	// setWindow is the period within which backups form one set, such as the backups of all members.
	setWindow = 30 * time.Minute
	// ambiguityWindow is the period within which backups of different clusters make the choice ambiguous.
	ambiguityWindow = 24 * time.Hour
	// maxCompared limits how many backups have their records compared with the newest one. Each comparison starts a process.
	maxCompared = 20
	// maxUnreadableWarnings limits how many unreadable paths get a warning of their own.
	maxUnreadableWarnings = 5
)

// relateFunc compares the records of two backups.
type relateFunc func(a, b *Backup) (offline.Relation, error)

// findNewest returns the newest of one or more backups. It considers the last backup of each job (a series of names that differ only in
// their time), even if that backup is corrupt. Those taken within 30 minutes of the newest form a set, from which the one with the highest
// revision is chosen.
func findNewest(backups []*Backup, relate relateFunc) (Choice, error) {
	backups = slices.Clone(backups)
	Sort(backups)
	isIntended := intendedBackupFilter(backups)
	candidates := slices.DeleteFunc(slices.Clone(backups), func(b *Backup) bool { return b.readErr != nil && !isIntended(b) })
	if len(candidates) == 0 {
		// No path could be read. Prefer to report a directory, which is more likely to hold a backup than a file with an unrelated name.
		dir := slices.IndexFunc(backups, func(b *Backup) bool { return b.isDir })
		return Choice{Newest: backups[max(dir, 0)], eligible: backups}, nil
	}
	c, err := newestAmong(eligibleBackups(candidates), relate)
	if err != nil {
		return c, err
	}
	c.reportUnreadable(backups, isIntended)
	for _, backup := range backups {
		if backup.kind == kindInUse && c.Newest.kind != kindInUse {
			c.Warnings = append(c.Warnings, DisplayName(backup.Name)+" was skipped, because it is in use by a running etcd")
		}
	}
	return c, nil
}

// newestAmong implements findNewest for sorted, eligible backups.
func newestAmong(backups []*Backup, relate relateFunc) (Choice, error) {
	jobs, err := withoutReplaced(jobsOf(backups), relate)
	if err != nil {
		return Choice{}, err
	}
	best := slices.MaxFunc(jobs, compareJobs)
	c := Choice{Newest: best.last, eligible: backups}
	if !isUsable(c.Newest) {
		// If its job has no usable backup, the file may belong to a different cluster than the usable backups do.
		if i := slices.IndexFunc(backups, isUsable); i >= 0 && best.newestUsable == nil {
			c.markAmbiguous(backups[i], c.Newest.unidentifiedMessage())
		}
		return c, nil
	}
	err = c.checkOtherJobs(jobs, relate)
	return c, err
}

// checkOtherJobs compares c.Newest with the other jobs that ran recently. It stops at the first job that makes the choice ambiguous.
func (c *Choice) checkOtherJobs(jobs []*job, relate relateFunc) error {
	toCompare := 0
	for _, other := range jobs {
		if other.last == c.Newest || other.isStale(c.Newest) {
			continue
		}
		candidate := other.newestUsable
		if candidate == nil && other.inNewestSet {
			c.markAmbiguous(other.last, other.last.unidentifiedMessage())
			return nil
		}
		c.noteUnusable(other)
		if candidate == nil || c.Newest.supersedes(candidate) {
			continue
		}
		conflict := c.Newest.conflict(candidate)
		if conflict == "" {
			toCompare++
		}
		if conflict == "" && toCompare <= maxCompared {
			relation, err := relate(candidate, c.Newest)
			if err != nil {
				return err
			}
			if hasForked(relation) {
				conflict = DisplayName(candidate.Name) + " has different data than " + DisplayName(c.Newest.Name) + " at the same revision"
			}
		}
		if conflict != "" {
			c.markAmbiguous(candidate, conflict)
			return nil
		}
	}
	if toCompare > maxCompared {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%d of %d other recent backups were not compared with %s, so they may contain different data",
			toCompare-maxCompared, toCompare, DisplayName(c.Newest.Name)))
	}
	return nil
}

// noteUnusable records a recent job whose last backup cannot be restored.
func (c *Choice) noteUnusable(j *job) {
	if isUsable(j.last) {
		return
	}
	if j.inNewestSet && c.rival == nil {
		c.rival = j.last
	}
	if j.last.isCorrupt && j.newestUsable != nil {
		c.corruptSeries = append(c.corruptSeries, j.last.unusableMessage())
	}
	if j.last.readErr == nil { // reportUnreadable handles read errors
		c.Warnings = append(c.Warnings, j.last.unusableMessage())
	}
}

// markAmbiguous records that alternative, rather than c.Newest, could be the newest backup.
func (c *Choice) markAmbiguous(alternative *Backup, reason string) {
	c.alternative = alternative
	c.ambiguity = fmt.Sprintf("either %s or %s could be the newest backup (%s)",
		DisplayName(c.Newest.Name), DisplayName(alternative.Name), reason)
}

// reportUnreadable reports every path that could not be read. A path that may hide a newer backup makes the choice ambiguous. The others
// become warnings.
func (c *Choice) reportUnreadable(backups []*Backup, isIntended func(*Backup) bool) {
	count := 0
	for _, backup := range backups {
		if backup.readErr == nil || backup == c.Newest || backup == c.alternative {
			continue
		}
		problem := fmt.Sprintf("%s cannot be read: %s", DisplayName(backup.Name), backup.Problem)
		if c.ambiguity == "" && c.Newest.readErr == nil && backup.mayHideNewer(c.Newest, isIntended(backup)) {
			c.markAmbiguous(backup, problem)
			continue
		}
		count++
		if count <= maxUnreadableWarnings {
			c.Warnings = append(c.Warnings, problem)
		}
	}
	if count > maxUnreadableWarnings {
		c.Warnings = append(c.Warnings, fmt.Sprintf("a total of %d paths cannot be read", count))
	}
}

// mayHideNewer reports whether an unreadable path could be, or contain, a backup that is newer than the chosen one. An unreadable backup
// file with a known time has already taken part in the choice.
func (b *Backup) mayHideNewer(chosen *Backup, isIntended bool) bool {
	if !b.isDir {
		return isIntended && b.Saved.IsZero() && !errors.Is(b.readErr, fs.ErrNotExist)
	}
	isOlder := !b.Saved.IsZero() && b.Saved.Before(chosen.Saved) && b.Saved.Before(chosen.initialTime.At)
	return !isOlder && b.mayHoldBackups()
}

// mayHoldBackups reports whether a directory that could not be listed could contain eligible backups.
func (b *Backup) mayHoldBackups() bool {
	base := filepath.Base(b.Name)
	return base != "lost+found" && !asideName.MatchString(base)
}

// eligibleBackups returns the backups that may be chosen. Data directories that were moved aside are eligible only if no other
// backup is usable. Data directories that are in use are eligible only if there is nothing else, so that the caller can
// report that problem.
func eligibleBackups(backups []*Backup) []*Backup {
	notInUse := slices.DeleteFunc(slices.Clone(backups), func(b *Backup) bool { return b.kind == kindInUse })
	current := slices.DeleteFunc(slices.Clone(notInUse), func(b *Backup) bool { return b.kind == kindAside })
	switch {
	case slices.ContainsFunc(current, isUsable):
		return current
	case len(notInUse) > 0:
		return notInUse
	}
	return backups
}

func isUsable(b *Backup) bool { return b.Problem == "" }

// supersedes reports whether Kubernetes heartbeats prove that b is a later state of the same cluster than other. A restore changes member
// IDs and may lower the revision, but the members keep their peer URLs.
func (b *Backup) supersedes(other *Backup) bool {
	if !isUsable(b) || b.Source.Heartbeat.IsZero() || other.Source.Heartbeat.IsZero() {
		return false
	}
	lead := b.Source.Heartbeat.Sub(other.Source.Heartbeat)
	if b.SharesMember(other) {
		return lead > clockJitter // a smaller lead could be clock skew between nodes
	}
	return lead > 0 && b.sharesPeerURL(other)
}

// sharesPeerURL reports whether the member lists of two backups have a peer URL in common.
func (b *Backup) sharesPeerURL(other *Backup) bool {
	var otherURLs []string
	for _, member := range other.Source.Members {
		otherURLs = append(otherURLs, member.PeerURLs...)
	}
	for _, member := range b.Source.Members {
		if slices.ContainsFunc(member.PeerURLs, func(url string) bool { return slices.Contains(otherURLs, url) }) {
			return true
		}
	}
	return false
}

// conflict describes the evidence that other is not an earlier backup of the same cluster. It is empty if there is none. A backup
// without records can belong to any cluster.
func (b *Backup) conflict(other *Backup) string {
	revision := b.Source.RestorePoint
	otherRevision := other.Source.RestorePoint
	switch {
	case !isUsable(other) || otherRevision <= 1:
		return ""
	case !b.SharesMember(other):
		return DisplayName(other.Name) + " has different members than " + DisplayName(b.Name)
	case otherRevision > revision:
		return fmt.Sprintf("%s has a higher revision than %s: %d versus %d",
			DisplayName(other.Name), DisplayName(b.Name), otherRevision, revision)
	}
	return ""
}

// SharesMember reports whether two backups have a member ID in common. A backup without a member list can belong to any cluster.
func (b *Backup) SharesMember(other *Backup) bool {
	if len(b.Source.Members) == 0 || len(other.Source.Members) == 0 {
		return true
	}
	otherIDs := other.Source.MemberIDs()
	return slices.ContainsFunc(b.Source.Members, func(m ledger.MemberSeat) bool { return slices.Contains(otherIDs, m.ID) })
}

// unusableMessage returns a message that explains why the backup cannot be restored.
func (b *Backup) unusableMessage() string {
	return fmt.Sprintf("%s cannot be restored (%s)", DisplayName(b.Name), b.Problem)
}

// unidentifiedMessage returns a message for an unusable backup whose cluster is unknown, because its job has no usable backup either.
func (b *Backup) unidentifiedMessage() string {
	return fmt.Sprintf("%s cannot be restored, and its cluster is unknown: %s", DisplayName(b.Name), b.Problem)
}
