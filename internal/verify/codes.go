package verify

import (
	"encoding/json"
	"strings"
)

// Code identifies a finding that other code must tell apart from the others of its kind. Most findings have none.
type Code string

// The codes.
const (
	CodeLostGrant       Code = "lost-grant"        // a lease is missing, although its grant was acknowledged
	CodeRevokedEarly    Code = "revoked-early"     // a lease was revoked before its TTL had passed
	CodeListedAsLearner Code = "listed-as-learner" // a member list has a voting member as a learner
	CodeListedNameless  Code = "listed-nameless"   // a member list has a member without its name
	CodeStaleSnapshot   Code = "stale-snapshot"    // a member has exited because it started from its own, outdated Raft snapshot
	CodeNewerBackup     Code = "newer-backup"      // a newer backup than the restored one was available

)

// AlarmCode returns the code of the hazard that the backup has an alarm of the given type, such as NOSPACE.
func AlarmCode(alarm string) Code { return Code("inherited-" + strings.ToLower(alarm)) }

// DefaultTokenWarning is the entry of ExternalRecovery.Warnings for a cluster that was restored with etcd's default token.
const DefaultTokenWarning = "the cluster ID was derived from the default --initial-cluster-token, so members of a different cluster " +
	"with the same addresses could join. Use a new token for every restore"

// UnmarshalJSON reads an incident, and gives codes to the findings of earlier releases.
func (i *Incident) UnmarshalJSON(text []byte) error {
	type plain Incident
	if err := json.Unmarshal(text, (*plain)(i)); err != nil {
		return err
	}
	for n, f := range i.Findings {
		if f.Code == "" && f.Parts.Problem == "" {
			i.Findings[n].Code = codeOfOldWording(f)
		}
	}
	return nil
}

// codeOfOldWording recognizes the findings that earlier releases stored without a code. It is the only code that reads a finding's
// wording. The phrases are those of the stored runs, so they must not follow changes to today's messages.
func codeOfOldWording(f Finding) Code {
	listed, _, isWrongEntry := strings.Cut(f.Text, " instead of the planned ")
	switch {
	case f.Kind == Ended && strings.Contains(f.Text, "which it had saved after receiving a newer Raft snapshot"):
		return CodeStaleSnapshot
	case f.Kind == Changed && strings.Contains(f.Text, " as a learner instead of a voting member"):
		return CodeListedAsLearner
	case f.Kind == Changed && isWrongEntry && strings.Contains(listed, "(not started yet, "):
		return CodeListedNameless
	}
	return ""
}
