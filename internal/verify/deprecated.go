package verify

// WithFirst returns the verdict with the given findings in front of its own, and with the worse outcome. Each finding must be Damaged or
// Inconclusive.
//
// Deprecated: a verdict that is changed this way cannot be reproduced from the stored evidence.
func (v Verdict) WithFirst(found ...Finding) Verdict {
	return v.prepend(found...)
}

// WithEnded returns the verdict with a finding that the member exited unexpectedly. The finding is inconclusive if the cause is outside
// etcd.
//
// Deprecated: a verdict that is changed this way cannot be reproduced from the stored evidence.
func (v Verdict) WithEnded(member, text string, outside bool) Verdict {
	return v.prepend(ExitFinding(member, text, outside))
}

// WithCauses returns the verdict with the causes of a failed external recovery in front of its findings.
//
// Deprecated: a verdict that is changed this way cannot be reproduced from the stored evidence.
func (v Verdict) WithCauses(run *ExternalRecovery) Verdict {
	return v.prependCauses(run)
}
