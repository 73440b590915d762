package intake

import (
	"cmp"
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

	rival *Backup // the other backup that Doubt mentions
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
		dir := slices.IndexFunc(backups, func(b *Backup) bool { return b.isDir }) // more likely to contain a backup than a stray file
		return Choice{Newest: backups[max(dir, 0)]}, nil
	}
	c, err := chooseAmong(eligible(candidates), differ)
	if err == nil {
		c.reportUnreadable(backups, isIntended)
	}
	return c, err
}

// chooseAmong implements Choose for sorted, eligible backups.
func chooseAmong(backups []*Backup, differ func(a, b *Backup) (bool, error)) (c Choice, err error) {
	jobs := jobsOf(backups)
	best := slices.MaxFunc(jobs, func(a, b *job) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.last.Source.RaftIndex, b.last.Source.RaftIndex))
	})
	c.Newest = best.last
	if !isUsable(c.Newest) {
		if at := slices.IndexFunc(backups, isUsable); at >= 0 && best.usable == nil {
			c.doubt(backups[at], c.Newest.unidentified())
		}
		return c, nil
	}
	for i, other := range jobs {
		switch {
		case other == best || !other.inNewestSet && c.Newest.Saved.Sub(other.last.Saved) > ambiguityWindow:
			continue
		case other.usable == nil && other.inNewestSet:
			c.doubt(other.last, other.last.unidentified())
			return c, nil
		case !isUsable(other.last) && other.last.readErr == nil: // see reportUnreadable
			c.Warnings = append(c.Warnings, other.last.unusable())
		}
		if other.usable == nil {
			continue
		}
		conflict := c.Newest.conflict(other.usable)
		if conflict == "" && i <= maxCompared {
			if differs, err := differ(c.Newest, other.usable); err != nil {
				return c, err
			} else if differs {
				conflict = DisplayName(other.usable.Name) + " has different data at the same revision"
			}
		}
		if conflict != "" && !c.Newest.supersedes(other.usable) {
			c.doubt(other.usable, conflict)
			return c, nil
		}
		if conflict != "" { // a restore explains it, but so would two clusters with the same peer URLs
			c.Warnings = append(c.Warnings, conflict)
		}
	}
	for _, older := range backups {
		if conflict := c.Newest.conflict(older); conflict != "" {
			if !slices.Contains(c.Warnings, conflict) {
				c.Warnings = append(c.Warnings, conflict)
			}
			break // the remaining backups are older still
		}
	}
	return c, nil
}

// doubt records that rival, rather than c.Newest, could be the newest backup.
func (c *Choice) doubt(rival *Backup, reason string) {
	c.rival = rival
	c.Doubt = fmt.Sprintf("either %s or %s could be the newest backup (%s)", DisplayName(c.Newest.Name), DisplayName(rival.Name), reason)
}

// reportUnreadable reports every path that could not be read. A path that may hide a newer backup makes the choice ambiguous. The others
// become warnings.
func (c *Choice) reportUnreadable(backups []*Backup, isIntended func(*Backup) bool) {
	count := 0
	for _, backup := range backups {
		if backup.readErr == nil || backup == c.Newest || backup == c.rival {
			continue
		}
		problem := fmt.Sprintf("%s cannot be read (%s)", DisplayName(backup.Name), backup.Problem)
		if c.Doubt == "" && c.Newest.readErr == nil && backup.mayHideNewer(c.Newest, isIntended(backup)) {
			c.doubt(backup, problem)
			continue
		}
		count++
		if count <= maxUnreadableWarnings {
			c.Warnings = append(c.Warnings, problem)
		}
	}
	if count > maxUnreadableWarnings {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%d paths in total cannot be read", count))
	}
}

// mayHideNewer reports whether an unreadable path could be, or contain, a backup that is newer than the chosen one. An unreadable backup
// file with a known time has already taken part in the choice.
func (b *Backup) mayHideNewer(chosen *Backup, isIntended bool) bool {
	if !b.isDir {
		return isIntended && b.Saved.IsZero() && !errors.Is(b.readErr, fs.ErrNotExist)
	}
	base := filepath.Base(b.Name)
	isOlder := !b.Saved.IsZero() && b.Saved.Before(chosen.Saved) && b.Saved.Before(chosen.listed.At)
	return !isOlder && base != "lost+found" && !asideName.MatchString(base)
}

// eligible drops data directories that are in use, and those that were moved aside unless nothing else is usable.
func eligible(backups []*Backup) []*Backup {
	for _, excluded := range []kind{kindAside, kindInUse} {
		remaining := slices.DeleteFunc(slices.Clone(backups), func(b *Backup) bool { return b.kind >= excluded })
		if slices.ContainsFunc(remaining, isUsable) || excluded == kindInUse && len(remaining) > 0 {
			return remaining
		}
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
		return lead > clockJitter // otherwise the revision is the better evidence
	}
	return lead > 0 && slices.ContainsFunc(b.Source.Members, func(m ledger.MemberSeat) bool {
		return slices.ContainsFunc(other.Source.Members, func(n ledger.MemberSeat) bool {
			return slices.ContainsFunc(m.PeerURLs, func(url string) bool { return slices.Contains(n.PeerURLs, url) })
		})
	})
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
		return fmt.Sprintf("%s has a higher revision (%d) than %s (%d)", DisplayName(other.Name), otherRevision, DisplayName(b.Name), revision)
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

// unusable returns a message that explains why the backup cannot be restored.
func (b *Backup) unusable() string {
	return fmt.Sprintf("%s cannot be restored (%s)", DisplayName(b.Name), b.Problem)
}

// unidentified returns a message for an unusable backup whose cluster is unknown.
func (b *Backup) unidentified() string {
	return b.unusable() + ", and no other file identifies its cluster"
}
