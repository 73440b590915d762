package intake

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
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

// Choice is the result of Choose.
type Choice struct {
	// Newest is the backup to test or to restore. It cannot be restored if it has a Problem.
	Newest *Backup
	// Doubt explains which other backup could be the newest, and why. It is empty if the choice is unambiguous.
	Doubt    string
	Warnings []string

	alternative *Backup   // the other backup that Doubt mentions
	eligible    []*Backup // the backups that Newest was chosen from, newest first
}

// Choose returns the newest of one or more backups. It considers the last backup of each job (a series of names that differ only in their
// time), even if that backup is corrupt. Those taken within 30 minutes of the newest form a set, from which the one with the highest
// revision is chosen. differ reports whether two backups have different data at the same revision.
func Choose(backups []*Backup, differ func(a, b *Backup) (bool, error)) (Choice, error) {
	backups = slices.Clone(backups)
	Sort(backups)
	isIntended := intendedBackupFilter(backups)
	candidates := slices.DeleteFunc(slices.Clone(backups), func(b *Backup) bool { return b.readErr != nil && !isIntended(b) })
	if len(candidates) == 0 {
		// No path could be read. Prefer to report a directory, which is more likely to hold a backup than a file with an unrelated name.
		dir := slices.IndexFunc(backups, func(b *Backup) bool { return b.isDir })
		return Choice{Newest: backups[max(dir, 0)], eligible: backups}, nil
	}
	c, err := chooseAmong(eligibleBackups(candidates), differ)
	if err != nil {
		return c, err
	}
	c.reportUnreadable(backups, isIntended)
	if c.Newest.isUnverified() {
		c.Warnings = append(c.Warnings, "`etcd-drill backup` did not verify "+DisplayName(c.Newest.Name))
	}
	for _, backup := range backups {
		if backup.kind == kindInUse && c.Newest.kind != kindInUse {
			c.Warnings = append(c.Warnings, DisplayName(backup.Name)+" was skipped, because it is in use by a running etcd")
		}
	}
	return c, nil
}

// chooseAmong implements Choose for sorted, eligible backups.
func chooseAmong(backups []*Backup, differ func(a, b *Backup) (bool, error)) (Choice, error) {
	jobs := jobsOf(backups)
	best := slices.MaxFunc(jobs, compareJobs)
	c := Choice{Newest: best.last, eligible: backups}
	if !isUsable(c.Newest) {
		// If its job has no usable backup, the file may belong to a different cluster than the usable backups do.
		if i := slices.IndexFunc(backups, isUsable); i >= 0 && best.newestUsable == nil {
			c.markAmbiguous(backups[i], c.Newest.unidentifiedMessage())
		}
		return c, nil
	}
	if err := c.checkOtherJobs(jobs, differ); err != nil || c.Doubt != "" {
		return c, err
	}
	c.warnAboutFirstConflict(backups)
	return c, nil
}

// checkOtherJobs compares c.Newest with the other jobs that ran recently. It stops at the first job that makes the choice ambiguous.
func (c *Choice) checkOtherJobs(jobs []*job, differ func(a, b *Backup) (bool, error)) error {
	toCompare := 0
	for _, other := range jobs {
		isStale := !other.inNewestSet && c.Newest.Saved.Sub(other.last.Saved) > ambiguityWindow
		if other.last == c.Newest || isStale {
			continue
		}
		candidate := other.newestUsable
		if candidate == nil && other.inNewestSet {
			c.markAmbiguous(other.last, other.last.unidentifiedMessage())
			return nil
		}
		if !isUsable(other.last) && other.last.readErr == nil { // reportUnreadable handles read errors
			c.Warnings = append(c.Warnings, other.last.unusableMessage())
		}
		if candidate == nil {
			continue
		}
		conflict := c.Newest.conflict(candidate)
		if conflict == "" {
			toCompare++
		}
		if conflict == "" && toCompare <= maxCompared {
			differs, err := differ(c.Newest, candidate)
			if err != nil {
				return err
			}
			if differs {
				conflict = DisplayName(candidate.Name) + " has different data than " + DisplayName(c.Newest.Name) + " at the same revision"
			}
		}
		if conflict == "" {
			continue
		}
		if !c.Newest.supersedes(candidate) {
			c.markAmbiguous(candidate, conflict)
			return nil
		}
		// The cluster was probably restored between the two backups. Warn anyway, because two separate clusters with the same peer URLs
		// would look the same.
		c.Warnings = append(c.Warnings, conflict)
	}
	if toCompare > maxCompared {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%d of %d other recent backups were not compared with %s, so they may contain different data",
			toCompare-maxCompared, toCompare, DisplayName(c.Newest.Name)))
	}
	return nil
}

// warnAboutFirstConflict adds a warning for the newest of the sorted backups that conflicts with c.Newest. One warning is enough, because
// after a restore, all earlier backups conflict for the same reason.
func (c *Choice) warnAboutFirstConflict(backups []*Backup) {
	for _, older := range backups {
		conflict := c.Newest.conflict(older)
		if conflict == "" {
			continue
		}
		if !slices.Contains(c.Warnings, conflict) {
			c.Warnings = append(c.Warnings, conflict)
		}
		return
	}
}

// markAmbiguous records that alternative, rather than c.Newest, could be the newest backup.
func (c *Choice) markAmbiguous(alternative *Backup, reason string) {
	c.alternative = alternative
	c.Doubt = fmt.Sprintf("either %s or %s could be the newest backup (%s)",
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
		if c.Doubt == "" && c.Newest.readErr == nil && backup.mayHideNewer(c.Newest, isIntended(backup)) {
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
	base := filepath.Base(b.Name)
	isOlder := !b.Saved.IsZero() && b.Saved.Before(chosen.Saved) && b.Saved.Before(chosen.initialTime.At)
	return !isOlder && base != "lost+found" && !asideName.MatchString(base)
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
