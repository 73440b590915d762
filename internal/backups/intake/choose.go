package intake

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/blob"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ErrInDoubt means that the newest backup in a directory or an archive may not be the one that loses least.
var ErrInDoubt = errors.New("no backup was chosen")

// Choice is what every command knows about a group of backups. Decide turns it into the backup to restore.
type Choice struct {
	// Newest is the backup to check. It cannot be restored if it has a Problem.
	Newest *Backup
	// Backups lists all backups, newest first, and the paths that could not be read.
	Backups  []*Backup
	Warnings []string

	eligible      []*Backup // the backups that Newest was chosen from, newest first
	series        []*Backup // those that were usable, oldest first, each with its doubt
	ambiguity     string    // why alternative could be the newest backup; empty if Newest is certain
	alternative   *Backup
	rival         *Backup   // an unusable backup that was taken along with Newest
	uncompared    []*Backup // see findUncompared
	corruptSeries []string  // see Received.CorruptSeries

	location  string // the directory or the archive, as the user knows it; empty if the backups' names are paths
	inArchive bool
}

// Choose examines the result of Backups as Receive examines a directory. The offer's Path and Stream are ignored.
func Choose(ctx context.Context, offer Offer, backups []*Backup) (Choice, error) {
	u := newUnpacker(ctx, offer)
	defer removeTrials(backups, nil)
	examined, err := u.examine(backups)
	if err != nil {
		return Choice{}, err
	}
	if len(examined) == 0 { // report why each of them is not a backup
		examined = backups
	}
	return u.choose(examined)
}

// choose finds the newest of the examined backups, and judges it by the earlier ones. If its checksum does not match, the search is
// repeated, because an intact backup may have been taken at about the same time.
func (u *unpacker) choose(backups []*Backup) (Choice, error) {
	compared := newComparisons(u.ctx, u.offer.Worker)
	c, err := findNewest(backups, compared.relate)
	for err == nil && isUsable(c.Newest) && !c.Newest.isIntact() {
		c, err = findNewest(backups, compared.relate)
	}
	c.Backups = backups
	if err != nil || c.ambiguity != "" {
		return c, err
	}
	c.series = seriesOf(c.eligible, c.Newest)
	warnings, err := u.judgeSeries(c.series, compared)
	if !isUsable(c.Newest) || c.Newest.doubt != nil {
		suggest(c.series) // verifies the checksums that Decide depends on, while the extracted files exist
	}
	if !isUsable(c.Newest) {
		return c, err
	}
	c.uncompared = c.findUncompared()
	c.Warnings = append(c.Warnings, warnings...)
	if d := c.Newest.doubt; d != nil && !d.affectsCheck {
		c.Warnings = append(c.Warnings, d.reason)
	}
	return c, err
}

// isIntact reports whether the backup is usable. It reads the whole file, and makes it unusable if its checksum does not match.
func (b *Backup) isIntact() bool {
	if isUsable(b) && (b.hasBadHash || !b.isOutlined && blob.HasBadHash(b.db)) {
		b.markCorrupt(recovery.ErrBadHash.Error())
	}
	return isUsable(b)
}

// listNames names the first backups, and counts the others.
func listNames(backups []*Backup) string {
	var names []string
	for _, b := range backups[:min(len(backups), maxCandidates)] {
		names = append(names, DisplayName(b.Name))
	}
	if more := len(backups) - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}

// Decide returns the backup to restore. source is the result of checking Newest. If that failed, Newest must have a Problem.
//
// Without a refusal, the backup is Newest. A refusal wraps ErrInDoubt or ErrWritesInWAL, and means that the user must specify a file. The
// backup is then the one to suggest, or nil if none clearly loses least.
func (c Choice) Decide(source recovery.Source) (_ *Backup, refusal error) {
	inDoubt := func(reason string) error { return fmt.Errorf("%w, because %s", ErrInDoubt, reason) }
	name := DisplayName(c.Newest.Name)
	others := slices.DeleteFunc(slices.Clone(c.series), func(b *Backup) bool { return b == c.Newest })
	hasAlarm := slices.ContainsFunc(source.Alarms, func(a ledger.Alarm) bool { return a.Type == "CORRUPT" })
	switch {
	case c.ambiguity != "":
		return nil, inDoubt(c.ambiguity)
	case !isUsable(c.Newest):
		return suggest(others), inDoubt(c.Newest.unusableMessage())
	case c.Newest.doubt != nil:
		return suggest(c.series), inDoubt(c.Newest.doubt.reason)
	case hasAlarm && len(others) > 0:
		return suggest(others), inDoubt(name + " has a CORRUPT alarm")
	case source.Keys == 0 && len(others) > 0:
		return suggest(others), inDoubt(name + " has no keys")
	}
	if err := c.checkWALs(source); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(c.uncompared, func(b *Backup) bool { return b != c.rival }) {
		return nil, inDoubt(c.uncomparedReason())
	}
	if c.rival != nil {
		return c.Newest, inDoubt(c.rival.unusableMessage() + ", and may be newer than " + name)
	}
	return c.Newest, nil
}

// suggest returns the last intact backup of a series or, if that is in doubt, the one that certainly loses less. It may return nil.
func suggest(series []*Backup) *Backup {
	for i, b := range slices.Backward(series) {
		switch d := b.doubt; {
		case d != nil && d.isReferenceBetter:
			return suggest(series[:slices.Index(series[:i], d.reference)+1])
		case !b.isIntact() || b.Source.RestorePoint == 1: // nothing was ever written at revision 1
		case d != nil:
			return nil
		default:
			return b
		}
	}
	return nil
}

// name returns the path that specifies a backup. For a data directory, that includes the WAL.
func (c Choice) name(b *Backup) string {
	name := filepath.Join(c.location, b.Name)
	if b.kind.isDataDirectory() && !b.isExplicit {
		return strings.TrimSuffix(name, "/snap/db")
	}
	return name
}
