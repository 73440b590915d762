package verify

import (
	"fmt"
	"slices"
	"strings"
)

// restoreAgain is the cure for most findings. It ends in one cluster with the data of one backup, whatever their reason is, and destroys
// nothing.
const restoreAgain = "Stop etcd on every machine. Restore every member from one file, with one new --initial-cluster-token, into a new " +
	"data directory, and start etcd on it: etcd-drill runbook BACKUP prints the commands. Keep the old directories."

// again returns the cure for this cluster. One that was restored before the check can hold what is in no backup.
func (r ExternalRecovery) again() string {
	if r.ReadOnly {
		return "If another backup was restored on purpose, name that one. If not, first save a snapshot of every member that answers: it can " +
			"hold more than the backup. " + restoreAgain
	}
	return restoreAgain
}

// Causes is the table of causes: what was seen after a recovery by a runbook or by people, beside the data. The rows do not know each
// other. The text of a row stays true whatever its reason is, and a row names a reason only if no other is possible.
//
// The findings, the advice and the headline of a report are these rows.
func (r ExternalRecovery) Causes() (found []Finding) {
	again := r.again()
	for _, row := range []struct {
		seen    []string // in place of %s; there is no finding without
		fact    string
		do      string
		kind    Kind
		outcome Outcome
	}{
		{when(r.ExitCode != 0, r.Program), fmt.Sprintf("%%s ended with code %d", r.ExitCode), "Read runbook.log.", BadRunbook, Damaged},
		{r.StillOld, "still running on data of the old cluster: %s", "Stop every old member before the restore.", BadRunbook, Damaged},
		{r.Elsewhere, "another cluster ID than the other members: %s", again, Split, Damaged},
		{slices.Concat(r.Alone, r.Apart), "clusters of their own, beside the one that was compared: %s", again, Split, Damaged},
		{r.Restarted, "on data of the old cluster: %s", again, BadRunbook, Damaged},
		{r.Unlinked, "the old process still runs, and its database file was deleted: %s",
			"Stop every old member before the restore. At its next start it has other data.", BadRunbook, Damaged},
		{r.StillListed, "the database still lists members of the old cluster: %s", again, BadRunbook, Damaged},
		{when(r.Ignored > 0, fmt.Sprint(r.Ignored)), "etcd ignores the next %s entries of its raft log", again, BadRunbook, Damaged},
		{r.Ahead, "a higher revision than the others have after the same raft entries: %s", again, Diverged, Damaged},
		{when(r.Other != "", string(r.Other)), "restored from another backup, which is %s", again, NotRestored, Damaged},
		{r.Misplaced, "not at their peer URLs: %s", "Start each member on the data directory for its peer URL.", BadRunbook, Damaged},
		{r.Missing, "no answer from %s", "Start every member. If it ends, the last lines of its log say why.", BadRunbook, Damaged},
		{r.Gone, "the cluster has 1 member, and there is no answer from %s", "Add the others: etcdctl member add.", BadRunbook, Damaged},
		{r.Leaderless, "no leader, and so no writes: %s", "Start every member, and check that they reach each other.", BadRunbook, Damaged},
		{r.Alarms, "an alarm is raised: %s", "After NOSPACE, compact and defragment, or raise --quota-backend-bytes, and run etcdctl alarm " +
			"disarm. After CORRUPT, restore every member from one file.", BadRunbook, Damaged},
		{when(r.Old, "this very cluster"), "the backup was saved from %s, so it proves no restore",
			"Name the backup from which the cluster was restored. A cluster that works needs no restore.", NoEvidence, Inconclusive},
		{r.Unreached, "not compared, as there is no answer from %s", "Start these members, or name their addresses.", NoEvidence, Inconclusive},
		{r.Refused, "not compared: %s", "", NoEvidence, Inconclusive},
		{r.Better.text(), "%s more than the restored backup", "", Hazard, Intact},
	} {
		if len(row.seen) > 0 {
			text := fmt.Sprintf(row.fact, strings.Join(slices.Compact(slices.Sorted(slices.Values(row.seen))), ", "))
			found = append(found, Finding{Kind: row.kind, Outcome: row.outcome, Text: text, Do: row.do})
		}
	}
	for _, warning := range r.Warnings {
		found = append(found, Finding{Kind: Hazard, Outcome: Intact, Text: warning})
	}
	return found
}

func when(holds bool, seen string) []string {
	if holds {
		return []string{seen}
	}
	return nil
}

// cure returns what to do about a finding on data or IDs after such a recovery; empty if the finding alone does not tell.
func (r ExternalRecovery) cure(kind Kind) string {
	switch kind {
	case Missing, Undeleted, Changed, Torn, Phantom, Diverged, NotRestored, StaleID, WrongID:
		return r.again()
	case Rewound:
		return "Restore with --bump-revision 1000000000 --mark-compacted."
	case Foreign:
		return "Save the cluster at DRILL_ENDPOINTS, and restore the backup in DRILL_STORE."
	case Twice:
		return "Begin each increment after the last revision of the one before it."
	case Outdated:
		return "End the backup command when everything is saved, and restore the newest whole backup."
	}
	return ""
}

// checkRunbook adds the causes to the findings.
func (j *judge) checkRunbook() {
	if j.ev.Runbook == nil {
		return
	}
	claims := map[Kind]string{Diverged: claimMembers, NotRestored: claimMembers}
	if j.ev.Runbook.Old {
		claims[NoEvidence] = claimIdentity
	}
	for _, f := range j.ev.Runbook.Causes() {
		switch f.Outcome {
		case Damaged:
			j.notes.damaged(claims[f.Kind], f, "%s", f.Text)
		case Inconclusive:
			j.notes.doubted(claims[f.Kind], f, "%s", f.Text)
		default:
			j.notes.hazards = append(j.notes.hazards, f)
		}
	}
}
