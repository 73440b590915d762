package scenario

import (
	"maps"
	"slices"
	"time"
)

// maxRevisionsWritten is more than the workload writes in any run.
const maxRevisionsWritten = 100_000_000

// revisions tracks lower bounds for what has happened since each backup. The workload also writes between the steps, so the steps give no
// exact numbers.
type revisions struct {
	current position
	start   position // of the current history, which every member has reached
	backups map[string]position
	since   map[string]sinceBackup
}

// position is the revision of a cluster or a backup.
type position struct {
	bumps int64 // the part of the revision that comes from bumps
	// leads has the backups that this position includes, and the least number of revisions by which it is ahead of each.
	leads map[string]int64
}

// sinceBackup is the least that has happened since a backup was taken, in all histories.
type sinceBackup struct {
	writes      int64
	highestLead int64 // by how much a revision has exceeded the backup's
	elapsed     time.Duration
	lastWrite   time.Duration // the value of elapsed at the last write
}

func newRevisions() *revisions {
	return &revisions{backups: map[string]position{}, since: map[string]sinceBackup{}}
}

// advanced returns the position after writes and a bump.
func (p position) advanced(writes, bump int64) position {
	leads := map[string]int64{}
	for name, lead := range p.leads {
		leads[name] = lead + writes + bump
	}
	return position{bumps: p.bumps + bump, leads: leads}
}

// including returns the position with a backup that has been taken at or before it.
func (p position) including(backup string) position {
	leads := map[string]int64{backup: 0}
	maps.Copy(leads, p.leads)
	return position{bumps: p.bumps, leads: leads}
}

// apply follows an elementary step that has led to the state.
func (r *revisions) apply(step Step, state *State) {
	switch {
	case step.Verb == Backup || step.Verb == CopyDB:
		source := r.start
		if slices.Contains(state.InSync(), step.Target[0]) {
			source = r.current
		}
		r.backups[step.Backup] = source.including(step.Backup)
		r.since[step.Backup] = sinceBackup{}
		r.current = r.current.including(step.Backup)
	case step.Restores():
		r.start = r.backups[step.Backup].advanced(0, int64(step.Bump))
		r.current = r.start
	case step.EndsHistory(): // the survivor may be behind
		r.current = r.start
	case step.Writes > 0:
		r.current = r.current.advanced(step.Writes, 0)
	}
	for name, since := range r.since {
		lead, isIncluded := r.current.leads[name]
		if !isIncluded {
			lead = r.current.bumps - r.backups[name].bumps - maxRevisionsWritten
		}
		since.highestLead = max(since.highestLead, lead)
		since.elapsed += step.Wait
		if step.Writes > 0 {
			since.writes += step.Writes
			since.lastWrite = since.elapsed
		}
		r.since[name] = since
	}
}
