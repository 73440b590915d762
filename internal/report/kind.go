package report

import "strings"

// Kind is a kind of run. Results and recovery times are comparable only within a kind.
type Kind string

// The kinds of runs.
const (
	KindBackup    Kind = "backup"   // the backup command
	KindCheck     Kind = "check"    // the check command, unless it is one of the next two kinds
	KindRestored  Kind = "restored" // check --restored
	KindRunbook   Kind = "runbook"  // check or rehearse with --runbook
	KindRehearsal Kind = "rehearsal"
	KindGameDay   Kind = "gameday"
	KindObserve   Kind = "observe"
)

// RuntimeObserved is the Runtime.Name of an observation, which starts no members.
const RuntimeObserved = "observed"

// kinds returns all kinds, in the order in which a history lists them.
func kinds() []Kind {
	return []Kind{KindBackup, KindCheck, KindRestored, KindRunbook, KindRehearsal, KindGameDay, KindObserve}
}

// Title returns the heading for the runs of the kind.
func (k Kind) Title() string {
	return map[Kind]string{
		KindBackup:    "Backup jobs",
		KindCheck:     "Backup checks",
		KindRestored:  "Checks of restored clusters",
		KindRunbook:   "Runbook tests",
		KindRehearsal: "Rehearsals",
		KindGameDay:   "Game days",
		KindObserve:   "Observed recoveries",
	}[k]
}

// KindOf returns the kind of the run. Earlier releases did not store it, so it is then derived from the report's sections or, if the run
// ended before it had any, from its title.
func KindOf(r Report) Kind {
	switch {
	case r.Job != nil:
		return KindBackup
	case r.StoredKind.Title() != "":
		return r.StoredKind
	case r.isObservation() || r.Title == "observe":
		return KindObserve
	case r.onlyCompares():
		return KindRestored
	case r.Runbook != nil && r.Runbook.People, r.Backup == nil && strings.Contains(r.Title, " recovered by people"):
		return KindGameDay
	case r.Runbook != nil, r.Backup == nil && strings.Contains(r.Title, " recovered by "):
		return KindRunbook
	case r.Backup != nil, strings.HasPrefix(r.Title, "backup "), strings.HasPrefix(r.Title, "snapshot of "):
		return KindCheck
	case r.Spec.Fault != "" || r.Title == "rehearse":
		return KindRehearsal
	}
	return KindCheck // the title of a check that did not start is the backup's path
}
