package intake

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// job is a series of backups whose names differ only in the time.
type job struct {
	last         *Backup   // the newest backup, even if it cannot be restored
	newestUsable *Backup   // the newest backup that can be restored; nil if there is none
	backups      []*Backup // newest first
	inNewestSet  bool      // last is among the backups that were taken at about the same time as the newest one
}

// jobsOf groups sorted backups into jobs, newest first.
func jobsOf(backups []*Backup) (jobs []*job) {
	known := map[string]*job{}
	for _, backup := range backups {
		j := known[backup.job]
		if j == nil {
			j = &job{last: backup}
			known[backup.job] = j
			jobs = append(jobs, j)
		}
		j.backups = append(j.backups, backup)
		if j.newestUsable == nil && isUsable(backup) {
			j.newestUsable = backup
		}
	}
	slices.SortFunc(jobs, func(a, b *job) int { return newestFirst(a.last, b.last) })
	markNewestSet(jobs, time.Now())
	return jobs
}

// markNewestSet sets inNewestSet for the jobs whose last backup was taken at about the same time as the newest backup.
//
// A backup whose time is unknown or in the future could have been taken at any time, so it joins the set,
// where backups are compared by revision. A backup that Kubernetes heartbeats prove to be outdated is excluded, even if its time is close.
func markNewestSet(jobs []*job, now time.Time) {
	hasTime := func(j *job) bool { return !j.last.Saved.IsZero() && j.last.Saved.Sub(now) <= maxZoneOffset }
	newest := jobs[max(slices.IndexFunc(jobs, hasTime), 0)]
	latestHeartbeat := slices.MaxFunc(jobs, func(a, b *job) int { return a.last.Source.Heartbeat.Compare(b.last.Source.Heartbeat) })
	for _, j := range jobs {
		switch {
		case !hasTime(j):
			// An unreadable file has no revision to compare, so it joins only if no job has a time.
			j.inNewestSet = !hasTime(newest) || j.last.readErr == nil
		case isUsable(j.last) && latestHeartbeat.last.supersedes(j.last):
			j.inNewestSet = false
		default:
			j.inNewestSet = j.last.wasTakenWith(newest.last)
		}
	}
}

// isStale reports whether the job ended so long before a backup that it does not matter which cluster it belongs to.
func (j *job) isStale(newest *Backup) bool {
	return !j.inNewestSet && newest.Saved.Sub(j.last.Saved) > ambiguityWindow
}

// withoutReplaced drops the jobs whose cluster has been replaced by that of the latest job, as in a restore. The names that the backup
// command writes then change, because they include the cluster ID.
func withoutReplaced(jobs []*job, relate relateFunc) ([]*job, error) {
	latest := jobs[0]
	kept := []*job{latest}
	for i, other := range jobs[1:] {
		isReplaced := false
		if i < maxCompared && !other.isStale(latest.last) {
			var err error
			if isReplaced, err = latest.replaces(other, relate); err != nil {
				return nil, err
			}
		}
		if !isReplaced {
			kept = append(kept, other)
		}
	}
	return kept, nil
}

// replaces reports whether the job has a different history than the other one, which it has followed in the same place. Two clusters that
// have run at the same time do not qualify.
func (j *job) replaces(other *job, relate relateFunc) (bool, error) {
	b, old := j.newestUsable, other.newestUsable
	if b == nil || old == nil || !b.isLaterThan(other.last) {
		return false, nil
	}
	relation, err := relate(old, b)
	hasMoved := relation.Shared && b.recorded.series != "" && old.recorded.series != ""
	isInSamePlace := hasMoved || b.sharesPeerURL(old)
	if err != nil || !isInSamePlace || b.continues(old, relation) {
		return false, err
	}
	i := slices.IndexFunc(j.backups, func(own *Backup) bool { return own.isRead() && !own.isLaterThan(other.last) })
	if i < 0 {
		return true, nil
	}
	earlier := j.backups[i]
	withOwn, ownErr := relate(earlier, b)
	withOld, oldErr := relate(earlier, old)
	return !b.continues(earlier, withOwn) || old.continues(earlier, withOld), errors.Join(ownErr, oldErr)
}

// isLaterThan reports whether b was taken after a backup of a different job. Close modification times may be those of a copy.
func (b *Backup) isLaterThan(other *Backup) bool {
	if own, others := b.sequenceTime, other.sequenceTime; own.isKnown() && others.isKnown() && !own.at.Equal(others.at) {
		return own.at.After(others.at) && !b.isInFuture()
	}
	return !other.Saved.IsZero() && !b.isInFuture() && !other.wasTakenWith(b)
}

// wasTakenWith reports whether b was taken at about the same time as the newest backup. If only one of the two has a time from its
// content, the other one's time may be when it was copied. In that case, their times from before the content was read are also compared.
func (b *Backup) wasTakenWith(newest *Backup) bool {
	if newest.Saved.Sub(b.Saved) <= setWindow {
		return true
	}
	return b.hasInnerTime() != newest.hasInnerTime() && newest.initialTime.At.Sub(b.initialTime.At).Abs() <= setWindow
}

// hasInnerTime reports whether the backup's time comes from its content: a heartbeat, an archive entry or a gzip header.
func (b *Backup) hasInnerTime() bool { return !b.Saved.Equal(b.initialTime.At) }

// compareJobs orders jobs by how likely their last backup is to be the newest, with the most likely last. The Raft index breaks ties.
func compareJobs(a, b *job) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.last.Source.RaftIndex, b.last.Source.RaftIndex))
}

// rank orders jobs by their last backup. The criteria are, in order: it is in the newest set, its cluster is known, it is usable, and it
// has the highest revision.
func (j *job) rank() int64 {
	switch {
	case !j.inNewestSet:
		return 0
	case j.newestUsable == nil:
		return 1
	case !isUsable(j.last):
		return 2
	}
	return 3 + j.last.Source.RestorePoint
}
