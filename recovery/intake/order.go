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
// Within one job, the times in the names determine the order, because copying changes modification times and because the job's names are
// comparable even without a zone. A backup moves down only if other evidence proves that it is older than its name indicates.
func Sort(backups []*Backup) {
	slices.SortFunc(backups, newestFirst)
	positions := map[string][]int{}
	for i, backup := range backups {
		positions[backup.job] = append(positions[backup.job], i)
	}
	for _, at := range positions {
		var job []*Backup
		for _, i := range at {
			job = append(job, backups[i])
		}
		slices.SortStableFunc(job, func(a, b *Backup) int { return b.inName.at.Compare(a.inName.at) })
		for start := len(job) - 2; start >= 0; start-- {
			for i := start; i+1 < len(job) && job[i].predates(job[i+1]); i++ {
				job[i], job[i+1] = job[i+1], job[i]
			}
		}
		for n, i := range at {
			backups[i] = job[n]
		}
	}
}

func newestFirst(a, b *Backup) int {
	return cmp.Or(b.Saved.Compare(a.Saved), b.listed.At.Compare(a.listed.At), cmp.Compare(a.Name, b.Name))
}

// predates reports whether b is certainly older than other. Evidence from inside a backup counts only if both were read, so that an
// intact backup cannot overtake a later one that is corrupt.
func (b *Backup) predates(other *Backup) bool {
	ownTime := b.listed
	otherTime := other.listed
	if b.Source.RestorePoint > 0 && other.Source.RestorePoint > 0 {
		ownTime = backupTime(b.Source, b.timestamps)
		otherTime = backupTime(other.Source, other.timestamps)
	}
	earliest := otherTime.At
	if otherTime.Source != FromHeartbeat { // any other time may be the time of a copy
		named := other.inName.at
		if other.inName.zoneless {
			named = named.Add(-maxZoneOffset)
		}
		if named.Before(earliest) {
			earliest = named
		}
	}
	return !ownTime.At.IsZero() && ownTime.latest().Add(clockJitter).Before(earliest)
}

// orderAmbiguous orders backups with an ambiguous date, such as 05-12-2026, within their job. If the job's other names are all day-first or
// all month-first, the same interpretation applies. Otherwise the backup becomes a job of its own, like one without a date. In neither case
// is the date used for the backup's age.
func orderAmbiguous(files []*Backup) {
	dayFirst := map[string]bool{}
	monthFirst := map[string]bool{}
	for _, backup := range files {
		if t := backup.inName; !t.at.IsZero() && t.dayFirst.IsZero() != t.monthFirst.IsZero() {
			dayFirst[backup.job] = dayFirst[backup.job] || t.monthFirst.IsZero()
			monthFirst[backup.job] = monthFirst[backup.job] || t.dayFirst.IsZero()
		}
	}
	for _, backup := range files {
		switch t := &backup.inName; {
		case t.length == 0 || !t.at.IsZero():
		case dayFirst[backup.job] && !monthFirst[backup.job] && !t.dayFirst.IsZero():
			t.at = t.dayFirst
		case monthFirst[backup.job] && !dayFirst[backup.job] && !t.monthFirst.IsZero():
			t.at = t.monthFirst
		default:
			backup.job = backup.path
		}
	}
}
