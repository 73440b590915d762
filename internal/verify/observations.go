package verify

import (
	"fmt"
	"slices"
	"time"
)

// Observations holds the failures that the workload's clients saw and that do not depend on the ledger or on the members' data. They are
// recorded as an incident, so they are also reported if the failure kept the run from reading the members.
type Observations struct {
	Violations []Violation `json:"violations,omitempty"`
	LostLeases []LostLease `json:"lostLeases,omitempty"`
	// PausedLeader is the leader that the fault paused, and ResumedAt is when it was resumed. They are zero unless both happened.
	PausedLeader string    `json:"pausedLeader,omitempty"`
	ResumedAt    time.Time `json:"resumedAt,omitzero"`
}

// LostLease is a lease that a client had not revoked, but that a member reported as not found. There was no restore since the renewal.
type LostLease struct {
	ID  int64         `json:"id"`
	TTL time.Duration `json:"ttlNanoseconds"`
	// RenewedBy is the member that acknowledged the last renewal or, if there was none, the grant.
	RenewedBy string `json:"renewedBy"`
	// Member reported the lease as not found, and SeenAt is when the client received that response.
	Member string    `json:"member"`
	SeenAt time.Time `json:"seenAt"`
	// Age is the time from sending the last acknowledged renewal until SeenAt, measured with the monotonic clock.
	Age time.Duration `json:"ageNanoseconds"`
	// GrantedAt is when the grant was sent. Stall is the stall of the machine that preceded the loss, or zero.
	GrantedAt time.Time    `json:"grantedAt,omitzero"`
	Stall     MachineStall `json:"stall,omitzero"`
}

// Early reports whether the lease was lost before its TTL had elapsed.
//
// The leader starts the TTL after the renewal was sent, and the lease was gone before the response arrived, so Age is an upper bound on how
// long the lease lived. A slow client, network or member only increases it. An election or a restart only extends a lease
// (server/lease/lessor.go, Promote).
func (l LostLease) Early() bool { return l.Age < l.TTL }

// Failed reports whether the observations fail the run.
func (o Observations) Failed() bool {
	findings, _ := o.judge()
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Outcome == Damaged })
}

// judge returns the findings and the hazards that follow from the observations.
func (o Observations) judge() (findings, hazards []Finding) {
	for _, v := range o.Violations {
		findings = append(findings, v.finding())
	}
	for _, l := range o.LostLeases {
		if !l.Early() {
			continue
		}
		text := fmt.Sprintf("lease %s (TTL %s) was revoked too early: %s reported it as not found only %s after %s granted or renewed it",
			leaseID(l.ID), l.TTL, l.Member, l.Age.Round(time.Millisecond), l.RenewedBy)
		// An open bug in etcd: a leader that resumes after a pause can revoke the leases that its successor has been renewing. See
		// docs/developers/track-record.md. Remove this exception when the bug is fixed.
		if o.PausedLeader != "" && l.SeenAt.After(o.ResumedAt) {
			text += fmt.Sprintf(". This is a known etcd bug that can occur when a paused leader (%s) resumes", o.PausedLeader)
			hazards = append(hazards, Finding{Kind: Hazard, Outcome: Intact, Member: l.Member, Text: text})
			continue
		}
		early := Finding{Kind: LeaseEarly, Code: CodeRevokedEarly, Outcome: Damaged, Member: l.Member, Text: text}
		findings = append(findings, l.allowForStall(early))
	}
	return findings, hazards
}

// apply returns the verdict with the observations' findings and hazards.
func (o Observations) apply(v Verdict) Verdict {
	findings, hazards := o.judge()
	v.Hazards = slices.Concat(v.Hazards, hazards)
	var failures []Finding
	for _, f := range findings {
		if f.Outcome == Damaged {
			failures = append(failures, f)
		} else {
			v = v.withClientsUndecided(f)
		}
	}
	return v.withClientsFailed(failures)
}

// withClientsUndecided returns the verdict with an inconclusive finding, after which the clients claim has not passed. The finding comes
// last, because the first one explains the outcome.
func (v Verdict) withClientsUndecided(f Finding) Verdict {
	if v.Outcome != Damaged {
		v.Outcome = Inconclusive
	}
	v.Findings = append(slices.Clip(v.Findings), f)
	v.FindingCount++
	v.Claims = slices.Clone(v.Claims)
	for i, c := range v.Claims {
		if c.Name == string(CheckClients) && c.State == Proved {
			v.Claims[i] = skippedClaim(CheckClients, f.Text)
		}
	}
	v.Checks = slices.Clone(v.Checks)
	for i, r := range v.Checks {
		if r.Check == CheckClients && r.State == Passed {
			v.Checks[i] = Result{Check: r.Check, Subject: r.Subject, Count: r.Count, Reason: f.Text}
		}
	}
	return v
}

// withClientsFailed returns the verdict with the findings in front of its own. Any such finding fails the clients claim.
func (v Verdict) withClientsFailed(findings []Finding) Verdict {
	if len(findings) == 0 {
		return v
	}
	v.Claims = slices.Clone(v.Claims)
	for i := range v.Claims {
		if v.Claims[i].Name == string(CheckClients) {
			v.Claims[i].State = Disproved
		}
	}
	v.Checks = slices.Clone(v.Checks)
	for i, r := range v.Checks {
		if r.Check == CheckClients {
			v.Checks[i] = Result{Check: r.Check, Subject: r.Subject, State: Failed, Count: r.Count}
		}
	}
	return v.prepend(findings...)
}
