package intake

import (
	"cmp"
	"slices"
	"time"
)

// job is a series of backups whose names differ only in the time.
type job struct {
	last         *Backup // the newest backup, even if it cannot be restored
	newestUsable *Backup // the newest backup that can be restored; nil if there is none
	inNewestSet  bool    // last is among the backups that were taken at about the same time as the newest one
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
