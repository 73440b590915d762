package verify

import (
	"fmt"
)

// OwnCode describes a scenario's restore in which the user's code took the backup, restored it, or both. After the user's restore,
// Evidence.Source is the database that it has put in the first member's data directory.
type OwnCode struct {
	// Backup and Restore name that code. One of them is empty if etcd's tool did that part.
	Backup  string `json:"backup,omitempty"`
	Restore string `json:"restore,omitempty"`
	// From and To are the member's revisions before and after the backup. Data beyond To comes from deltas.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Keys and Leases count what CompareWithBackup has found unchanged. Uncompared counts the keys that were written or deleted after From.
	Keys       int64 `json:"keys"`
	Leases     int64 `json:"leases"`
	Uncompared int64 `json:"uncompared,omitempty"`
	// LaterAuth is set if users or roles changed during the backup or in deltas, so that they were not compared.
	LaterAuth bool `json:"laterAuth,omitempty"`
	// UnaskedBump is set if the restore bumped the revision although the step did not ask for that.
	UnaskedBump bool `json:"unaskedBump,omitempty"`
	// ReusedID is set if the restore filled one data directory, and gave it the ID of an earlier cluster.
	ReusedID bool `json:"reusedID,omitempty"`
}

// IncidentOwnCode means that the user's backup or restore code failed, or produced files on which no member should start.
const IncidentOwnCode IncidentKind = "own-code"

// OwnCodeFailure returns the error that fails a scenario with an IncidentOwnCode. next is the step that the user should take.
func OwnCodeFailure(kind Kind, text, next string) error {
	return ownCodeError(Finding{Kind: kind, Outcome: Damaged, Text: text, Do: next})
}

func ownCodeError(f Finding) error {
	return &ViolationError{Incident: Incident{Kind: IncidentOwnCode, Findings: []Finding{f}}}
}

// data names the data that the code has produced, as the subject of a sentence.
func (o OwnCode) data() string {
	switch {
	case o.Restore == "":
		return "the backup from " + o.Backup
	case o.Backup == "":
		return "the data from " + o.Restore
	}
	return "the data from " + o.Backup + " and " + o.Restore
}

// hasDeltas reports whether the user's restore has applied writes that followed the backup.
func (j *judge) hasDeltas() bool {
	return j.ev.OwnCode != nil && j.ref != nil && j.ref.revision > j.ev.OwnCode.To
}

// reusesID reports whether the user's restore of one member has repeated a cluster ID.
func (j *judge) reusesID() bool { return j.ev.OwnCode != nil && j.ev.OwnCode.ReusedID }

// checkOwnCode passes a restore whose files were compared with the old cluster. A difference would have ended the run with an incident.
func (j *judge) checkOwnCode() {
	o := j.ev.OwnCode
	if o == nil || o.From == 0 {
		return
	}
	j.findings.pass(CheckOwnCode, "", max(o.Keys, 1))
	if o.ReusedID {
		j.findings.hazard("%s reused the ID of an earlier cluster, so an old member could join. "+
			"Restore with a new cluster token, or delete the old members' data before they start", o.Restore)
	}
	if o.Uncompared > 0 && !j.hasLedger() {
		j.findings.hazard("the restore was not verified for %s that changed after the backup had started, "+
			"because the application's writes were not recorded", plural(o.Uncompared, "key"))
	}
	if o.LaterAuth {
		j.findings.hazard("the restored users and roles were not compared with the old cluster's, because they changed after the backup started")
	}
}

func (j *judge) ownCodeClaim() Claim {
	o := j.ev.OwnCode
	text := fmt.Sprintf("%s has %s and %s as the old cluster had them at revision %d",
		o.data(), plural(o.Keys, "key"), plural(o.Leases, "lease"), o.From)
	if !o.LaterAuth {
		text += ", and the same users and roles"
	}
	if j.hasDeltas() {
		text += "; it continues for " + plural(j.ref.revision-o.To, "revision") + " after the backup"
	}
	return j.findings.claim(CheckOwnCode, text)
}

// explainOwnCode explains a run that has ended with an IncidentOwnCode.
func explainOwnCode(incidents []Incident) *Explanation {
	for _, incident := range incidents {
		if incident.Kind == IncidentOwnCode && len(incident.Findings) > 0 {
			f := incident.Findings[0]
			return &Explanation{Condition: ConditionOwnCode, Text: f.Text, Next: f.Do, Consequences: []Kind{f.Kind}}
		}
	}
	return nil
}

// suspectOwnCode returns the explanation without the advice to suspect etcd, if the user's code has produced the cluster's data. Both s
// and e may be nil.
func (s *Scenario) suspectOwnCode(e *Explanation) *Explanation {
	if s == nil || e == nil || !s.UsedOwnCode {
		return e
	}
	suspecting := *e
	if e.Next == checkBuild || e.Next == checkBackup {
		suspecting.Next = "Your backup or restore code produced the members' data. If the scenario passes without that code, look for the " +
			"cause there."
	}
	return &suspecting
}
