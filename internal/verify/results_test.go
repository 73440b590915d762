package verify

import (
	"slices"
	"strings"
	"testing"
)

func TestRequiredChecksNeedPositiveEvidence(t *testing.T) {
	clients := Required{}.With(CheckClients).For([]string{SubjectReads, SubjectEvents}, CheckClients)
	versions := Required{}.With(CheckVersion).For([]string{"m1", "m2"}, CheckVersion)
	permissions := Required{}.With(CheckPermissions)
	forBoth := func(check Check) Required { return Required{}.With(check).For([]string{"m1", "m2"}, check) }
	onM1 := map[string]int64{"m1": 2}
	done := []string{"a probe"}
	m1 := MemberVersion{Member: "m1", Version: "3.7.5"}
	for name, c := range map[string]struct {
		required Required
		clients  *Clients
		use      *Use
		ran      []MemberVersion
		missing  string // in the finding; empty if the run passes
	}{
		"reads and events":     {required: clients, clients: &Clients{Reads: 1, Watches: 1, Events: 1}},
		"no reads":             {required: clients, clients: &Clients{Watches: 1, Events: 1}, missing: "did not run for reads"},
		"no watches":           {required: clients, clients: &Clients{Reads: 1}, missing: "for watch events"},
		"too few reads":        {required: clients.AtLeast(2, CheckClients), clients: &Clients{Reads: 1}, missing: "1 of 2"},
		"no clients":           {required: clients, missing: `"client guarantees"`},
		"waived":               {required: clients.Waive(NoReaders, CheckClients)},
		"unlisted waiver":      {required: clients.Waive("lazy", CheckClients), missing: `"client guarantees"`},
		"omitted member":       {required: versions, ran: []MemberVersion{m1}, missing: `"etcd version" did not run for m2`},
		"unread member":        {required: versions, ran: []MemberVersion{m1, {Member: "m2", Unread: "timeout"}}, missing: "m2: timeout"},
		"unknown subjects":     {required: Required{}.With(CheckVersion), ran: []MemberVersion{m1}, missing: `"etcd version"`},
		"permissions":          {required: permissions, clients: &Clients{Denied: 2}},
		"some permissions":     {required: permissions, clients: &Clients{Denied: 1, PermissionsUnchecked: "no login"}, missing: "no login"},
		"permissions on m1":    {required: forBoth(CheckPermissions), clients: &Clients{Denied: 2, DeniedBy: onM1}, missing: "for m2"},
		"requests to m1":       {required: forBoth(CheckInvalidRequests), clients: &Clients{Invalid: 2, InvalidBy: onM1}, missing: "for m2"},
		"probes on m1":         {required: forBoth(CheckProbes), use: &Use{Done: done, Probed: []string{"m1"}}, missing: "for m2"},
		"probes on both":       {required: forBoth(CheckProbes), use: &Use{Done: done, Probed: []string{"m1", "m2"}}},
		"logins on m1":         {required: forBoth(CheckLogins), use: &Use{LoggedIn: []string{"m1"}}, missing: `"logins" did not run for m2`},
		"unknown check":        {required: Required{}.With("future"), missing: `"future"`},
		"crash test never ran": {required: Required{}.With(CheckCrashTest), missing: `"crash test"`},
	} {
		t.Run(name, func(t *testing.T) {
			ev := newWorld(seeded(1), ordinary).evidence()
			ev.Required = slices.Concat(ev.Required, c.required)
			ev.Clients = c.clients
			ev.Use = c.use
			ev.Ran = c.ran
			v, err := Judge(ev, Output{Scratch: inMemory})
			if err != nil {
				t.Fatal(err)
			}
			if c.missing == "" {
				if Overall(v, Supplements{}) != Intact {
					t.Errorf("got %s with %+v, want intact", v.Outcome, v.Findings)
				}
				return
			}
			if v.Outcome != Inconclusive || v.Findings[0].Kind != NoEvidence || !strings.Contains(v.Findings[0].Text, c.missing) {
				t.Errorf("got %s with %+v, want no verdict because of %s", v.Outcome, v.Findings, c.missing)
			}
			proved := func(claim Claim) bool {
				return Check(claim.Name) == c.required[0].Check.claim() && claim.State == Proved
			}
			if slices.ContainsFunc(v.Claims, proved) {
				t.Errorf("the claim of the missing check is proved: %+v", v.Claims)
			}
			ev.Format = 4
			ev.Required = nil
			if v, err := Judge(ev, Output{Scratch: inMemory}); err != nil || v.Outcome != Intact || v.Checks != nil {
				t.Errorf("in format 4: got %+v and error %v, want intact without results", v, err)
			}
		})
	}
}

func TestSupplementsDecideTheRunButNotTheOutcome(t *testing.T) {
	for name, c := range map[string]struct {
		check    Check
		evidence Supplements
		want     Outcome
	}{
		"own check passed":    {CheckUser, Supplements{UserCheck: &UserCheck{Passed: true}}, Intact},
		"own check failed":    {CheckUser, Supplements{UserCheck: &UserCheck{Failed: true}}, Damaged},
		"own check undecided": {CheckUser, Supplements{UserCheck: &UserCheck{Undecided: "timeout"}}, Inconclusive},
		"own check forgotten": {CheckUser, Supplements{}, Inconclusive},
		"no v2 keys":          {CheckV2Keys, Supplements{V2Keys: new(int64(0))}, Intact},
		"v2 keys":             {CheckV2Keys, Supplements{V2Keys: new(int64(3))}, Damaged},
		"same cluster":        {CheckSameCluster, Supplements{SameCluster: new(true)}, Intact},
		"different cluster":   {CheckSameCluster, Supplements{SameCluster: new(false)}, Inconclusive},
		"only waived groups": {
			CheckKubernetes, Supplements{Kubernetes: &KubernetesCheck{Groups: []APIGroup{{Name: "core", Unserved: 1}}}}, Inconclusive,
		},
	} {
		t.Run(name, func(t *testing.T) {
			ev := newWorld(seeded(1), ordinary).evidence()
			ev.Required = ev.Required.With(c.check).For(c.evidence.GroupNames(), CheckKubernetes)
			before, err := Judge(ev, Output{Scratch: inMemory})
			if err != nil {
				t.Fatal(err)
			}
			ev.Supplements = c.evidence
			v, err := Judge(ev, Output{Scratch: inMemory})
			if got := Overall(v, Supplements{}); err != nil || got != c.want || v.Outcome != Intact {
				t.Errorf("got %s overall, %s for the data and error %v; want %s and intact", got, v.Outcome, err, c.want)
			}
			if added := AddSupplements(ev, before); !slices.Equal(added.Checks, v.Checks) {
				t.Errorf("AddSupplements returns %+v, but Judge returns %+v", added.Checks, v.Checks)
			}
		})
	}
}
