package verify

import "strings"

// IncidentRejoined means that members that had lost their WALs were started under their old member IDs, after quorum was lost. It adds its
// finding in front of any earlier result.
const IncidentRejoined IncidentKind = "rejoined"

// RejoinedIncident returns the IncidentRejoined for the named members.
//
// The data can be intact nevertheless, if a survivor won the election and had every acknowledged write. However, the members have forgotten
// their votes and their entries, and they are enough to elect a leader that lacks those entries.
func RejoinedIncident(members []string) Incident {
	return Incident{Kind: IncidentRejoined, Findings: []Finding{{
		Kind:    BadRunbook,
		Outcome: Damaged,
		Text: "members that had lost their data rejoined the old cluster under their old IDs: " + strings.Join(members, ", ") +
			". Whether any data survives this depends on which member wins the election",
		Do: "Restore the backup on every member, and check that etcd starts on the restored directory. " +
			"Never start a member on an empty directory, unless you have just added it with etcdctl member add.",
	}}}
}
