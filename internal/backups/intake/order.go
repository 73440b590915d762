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
// A job is a series of backups whose names differ only in the time. Within one job, the times in the names determine the order, because
// copying changes modification times and because the job's names are comparable even without a zone. A backup moves down only if other
// evidence proves that it is older than its name indicates. The backup command's records are such evidence.
func Sort(backups []*Backup) {
	slices.SortFunc(backups, newestFirst)
	sortGroups(backups, func(b *Backup) string { return b.job }, sortJob)
}

// sortGroups reorders each group's backups among the positions that the group already occupies.
func sortGroups(backups []*Backup, groupOf func(*Backup) string, sort func([]*Backup)) {
	positions := map[string][]int{}
	for i, backup := range backups {
		positions[groupOf(backup)] = append(positions[groupOf(backup)], i)
	}
	for _, indexes := range positions {
		var series []*Backup
		for _, i := range indexes {
			series = append(series, backups[i])
		}
		sort(series)
		for n, i := range indexes {
			backups[i] = series[n]
		}
	}
}

// sortJob sorts one job's backups by the times in their names, newest first, and then moves each backup behind those that it predates.
// The second step is an insertion sort, because predates is not a total order.
func sortJob(series []*Backup) {
	slices.SortStableFunc(series, func(a, b *Backup) int { return b.sequenceTime.at.Compare(a.sequenceTime.at) })
	for start := len(series) - 2; start >= 0; start-- {
		for i := start; i+1 < len(series) && series[i].predates(series[i+1]); i++ {
			series[i], series[i+1] = series[i+1], series[i]
		}
	}
	sortByRecords(series)
}

func newestFirst(a, b *Backup) int {
	return cmp.Or(b.Saved.Compare(a.Saved), b.initialTime.At.Compare(a.initialTime.At), cmp.Compare(a.Name, b.Name))
}

// predates reports whether b is certainly older than other. Evidence from inside a backup counts only if both were read, so that an
// intact backup cannot overtake a later one that is corrupt.
func (b *Backup) predates(other *Backup) bool {
	// A time in the future says nothing about the order, which leaves only the revisions.
	if b.isInFuture() && !other.isInFuture() && b.isBehind(other) {
		return true
	}
	ownTime := b.initialTime
	otherTime := other.initialTime
	if b.Source.RestorePoint > 0 && other.Source.RestorePoint > 0 {
		ownTime = backupTime(b.Source, b.timestamps)
		otherTime = backupTime(other.Source, other.timestamps)
	}
	earliest := otherTime.At
	if otherTime.Source != FromHeartbeat {
		// The time may be when the file was copied, so the backup could be as old as its name indicates.
		timeInName := other.sequenceTime.at
		if other.sequenceTime.zoneless {
			timeInName = timeInName.Add(-maxZoneOffset)
		}
		if timeInName.Before(earliest) {
			earliest = timeInName
		}
	}
	return !ownTime.At.IsZero() && ownTime.latest().Add(clockJitter).Before(earliest)
}

// isInFuture reports whether the backup's time has not yet come in any zone.
func (b *Backup) isInFuture() bool { return time.Until(b.Saved) > maxZoneOffset }

// isBehind reports whether both backups were read, and other has a higher revision of the same cluster.
func (b *Backup) isBehind(other *Backup) bool {
	return b.Source.RestorePoint > 0 && b.Source.RestorePoint < other.Source.RestorePoint && b.SharesMember(other)
}

// orderAmbiguous orders backups with an ambiguous date, such as 05-12-2026, within their job. If the job's other names are all day-first or
// all month-first, the same interpretation applies. Otherwise the backup becomes a job of its own, like one without a date. In neither case
// is the date used for the backup's age.
func orderAmbiguous(files []*Backup) {
	dayFirst := map[string]bool{}
	monthFirst := map[string]bool{}
	for _, backup := range files {
		t := backup.sequenceTime
		hasOneValidOrder := t.dayFirst.IsZero() != t.monthFirst.IsZero() // such as 24-12-2026
		if t.isKnown() && hasOneValidOrder {
			dayFirst[backup.job] = dayFirst[backup.job] || t.monthFirst.IsZero()
			monthFirst[backup.job] = monthFirst[backup.job] || t.dayFirst.IsZero()
		}
	}
	for _, backup := range files {
		switch t := &backup.sequenceTime; {
		case t.length == 0 || t.isKnown(): // no date, or an unambiguous one
		case dayFirst[backup.job] && !monthFirst[backup.job] && !t.dayFirst.IsZero():
			t.at = t.dayFirst
		case monthFirst[backup.job] && !dayFirst[backup.job] && !t.monthFirst.IsZero():
			t.at = t.monthFirst
		default:
			backup.job = backup.path
		}
	}
}
