package verify

import "strings"

// HashCheck is what a build's snapshot restore did with three variants of one snapshot, without --skip-hash-check.
type HashCheck struct {
	Command string `json:"command,omitempty"`
	// Intact is the control, without which a refusal could have any cause. Changed has one different byte in its hash, and Missing has none.
	Intact  RestoreAttempt `json:"intact,omitzero"`
	Changed RestoreAttempt `json:"changed,omitzero"`
	Missing RestoreAttempt `json:"missing,omitzero"`
	// Unavailable is the reason why the runtime cannot run the tool, or empty.
	Unavailable string `json:"unavailable,omitempty"`
}

// RestoreAttempt is the result of one snapshot restore. It is zero if the command did not run.
type RestoreAttempt struct {
	Accepted bool `json:"accepted,omitempty"`
	// Refusal has the exit code and the error message, and completes a sentence that starts with the command.
	Refusal string `json:"refusal,omitempty"`
}

// checkHashCheck checks that the restore accepts a snapshot only with the correct hash.
func (j *judge) checkHashCheck() {
	c := j.ev.HashCheck
	if c == nil {
		return
	}
	switch accepted := c.wronglyAccepted(); {
	case accepted != "":
		j.findings.fail(CheckHashCheck, Finding{Kind: BadTool}, "`%s` does not enforce the hash check: it accepted %s", c.Command, accepted)
	case c.Unavailable != "":
		j.findings.waive(CheckHashCheck, "", NoTools)
	case c.Intact.Refusal != "":
		j.findings.skip(CheckHashCheck, Finding{Kind: NoEvidence},
			"the hash check was not tested, because `%s` also refused an intact snapshot. It %s", c.Command, c.Intact.Refusal)
	case c.Intact.Accepted && c.Changed.Refusal != "" && c.Missing.Refusal != "":
		j.findings.pass(CheckHashCheck, "", 2)
	}
}

// The variants that a restore must refuse.
const (
	changedHashText = "a snapshot with a wrong hash"
	missingHashText = "a file without a hash"
)

// wronglyAccepted lists the variants that the restore should have refused.
func (c HashCheck) wronglyAccepted() string {
	var variants []string
	if c.Changed.Accepted {
		variants = append(variants, changedHashText)
	}
	if c.Missing.Accepted {
		variants = append(variants, missingHashText)
	}
	return strings.Join(variants, " and ")
}

func (j *judge) hashCheckClaim() Claim {
	c := j.ev.HashCheck
	switch accepted := c.wronglyAccepted(); {
	case accepted != "":
		return j.findings.claim(CheckHashCheck, "`"+c.Command+"` accepted "+accepted)
	case c.Unavailable != "":
		return skippedClaim(CheckHashCheck, c.Unavailable)
	}
	return j.findings.claim(CheckHashCheck, "`"+c.Command+"` accepted the snapshot, and refused "+changedHashText+" and "+missingHashText)
}
