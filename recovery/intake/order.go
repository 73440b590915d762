package intake

import (
	"cmp"
	"slices"
	"time"
)

// clockJitter is how far apart two times must be to prove an order. Kubernetes nodes renew their leases every ten seconds, each by its
// own clock.
const clockJitter = time.Minute

// Sort sorts backups by time, newest first.
//
// Among the backups of one job, the times in their names give the order: a copy changes modification times, and a name without a zone
// is still comparable with the job's other names. A backup moves down only if other evidence proves that it is older than its name says.
func Sort(all []*Backup) {
	slices.SortFunc(all, newestFirst)
	positions := map[string][]int{}
	for i, one := range all {
		positions[one.job] = append(positions[one.job], i)
	}
	for _, at := range positions {
		var job []*Backup
		for _, i := range at {
			job = append(job, all[i])
		}
		slices.SortStableFunc(job, func(a, b *Backup) int { return b.inName.at.Compare(a.inName.at) })
		for start := len(job) - 2; start >= 0; start-- {
			for i := start; i+1 < len(job) && job[i].predates(job[i+1]); i++ {
				job[i], job[i+1] = job[i+1], job[i]
			}
		}
		for n, i := range at {
			all[i] = job[n]
		}
	}
}

func newestFirst(a, b *Backup) int {
	return cmp.Or(b.Saved.Compare(a.Saved), b.listed.At.Compare(a.listed.At), cmp.Compare(a.Name, b.Name))
}

// predates reports whether b is certainly older than other. Evidence from inside a backup counts only if both were read, so that an
// intact backup cannot overtake a later one that is corrupt.
func (b *Backup) predates(other *Backup) bool {
	mine := b.listed
	theirs := other.listed
	if b.Source.RestorePoint > 0 && other.Source.RestorePoint > 0 {
		mine = backupTime(b.Source, b.stamps)
		theirs = backupTime(other.Source, other.stamps)
	}
	earliest := theirs.At
	if theirs.Source != FromHeartbeat { // any other time may be that of a copy
		named := other.inName.at
		if other.inName.zoneless {
			named = named.Add(-maxZoneOffset)
		}
		if named.Before(earliest) {
			earliest = named
		}
	}
	return !mine.At.IsZero() && mine.latest().Add(clockJitter).Before(earliest)
}

// orderAmbiguous gives a position in their job to backups with a date such as 05-12-2026. If the job's other names are all day-first or
// all month-first, the same reading applies. Otherwise the backup becomes a job of its own, like one without a date. Either way, the date
// is not used for the backup's age.
func orderAmbiguous(files []*Backup) {
	dayFirst := map[string]bool{}
	monthFirst := map[string]bool{}
	for _, one := range files {
		if t := one.inName; !t.at.IsZero() && t.dayFirst.IsZero() != t.monthFirst.IsZero() {
			dayFirst[one.job] = dayFirst[one.job] || t.monthFirst.IsZero()
			monthFirst[one.job] = monthFirst[one.job] || t.dayFirst.IsZero()
		}
	}
	for _, one := range files {
		switch t := &one.inName; {
		case t.length == 0 || !t.at.IsZero():
		case dayFirst[one.job] && !monthFirst[one.job] && !t.dayFirst.IsZero():
			t.at = t.dayFirst
		case monthFirst[one.job] && !dayFirst[one.job] && !t.monthFirst.IsZero():
			t.at = t.monthFirst
		default:
			one.job = one.path
		}
	}
}
