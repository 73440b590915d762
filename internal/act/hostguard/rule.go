// Package hostguard keeps a user's script from changing real hosts and this machine's own etcd by accident. It is no security boundary.
//
// One Rule judges commands. While a script runs, stand-ins in its PATH apply the rule to their arguments, which covers variables and other
// languages, and ignores code that never runs. Before that, Rule.Review applies it to the calls that a stand-in may miss. What the review
// cannot read counts as a call of each tool that it mentions.
package hostguard

import (
	"cmp"
	"net/netip"
	"slices"
	"time"
)

// Role is the flag that specifies a script.
type Role string

// The roles.
const (
	Runbook Role = "--runbook"
	Restore Role = "--restore-command"
	Backup  Role = "--backup-command"
	Verify  Role = "--verify"
)

// restores reports whether such a script has a reason to stop a member or to replace its data.
func (r Role) restores() bool { return r == Runbook || r == Restore }

// guardedTools returns the tools that a comment can name.
func guardedTools() []string {
	return slices.Concat(hostTools(), storageTools(), []string{"etcdctl", "sudo", "doas"})
}

func isGuardedName(name string) bool { return slices.Contains(guardedTools(), name) }

// Rule decides which commands a script may run.
type Rule struct {
	Role    Role
	Members []Member // this machine's own
	Permit  Permit
	// Endpoints are the test cluster's client URLs.
	Endpoints []string
	// Listening holds this machine's TCP listeners at the time Began. If ListeningUnknown is set, any address may have had one.
	Listening        []netip.AddrPort
	ListeningUnknown bool
	Began            time.Time
}

// check returns the reason to refuse a command that is about to run, or nil.
func (r Rule) check(c command) *Refusal {
	return cmp.Or(r.checkMembers(c), r.checkTool(c, true), r.checkSudo(c))
}

// checkTool refuses a tool that changes a different host. isFinal means that no stand-in will see the command, so that it is also refused
// if its variables may hide such a change.
func (r Rule) checkTool(c command, isFinal bool) *Refusal {
	tool := c.tool()
	if r.Permit.allows(tool) {
		return nil
	}
	if tool == "etcdctl" && isFinal {
		refusal := r.checkEtcdctl(c)
		if refusal != nil {
			refusal.Tool = tool
		}
		return refusal
	}
	switch reach := reachOf(c); {
	case reach <= downloads, reach == undecided && !isFinal:
		return nil
	case reach == transfers && r.Role != Backup: // only a backup command has a reason to upload
		return nil
	case c.isMention:
		return &Refusal{Tool: tool, Finding: "mentions " + tool + ", which can change a different host, where the guard cannot see its calls"}
	case reach == undecided:
		return &Refusal{Tool: tool, Finding: "runs " + tool + ", which can change a different host, with arguments that the guard cannot see"}
	}
	return &Refusal{Tool: tool, Finding: "runs " + tool + ", which can change a different host or a real member"}
}

// checkSudo refuses root's permissions for a script that may use them on one of this machine's members.
func (r Rule) checkSudo(c command) *Refusal {
	isAtRisk := r.Role.restores() && len(r.Members) > 0
	if c.sudo == "" || r.Permit.allows(c.sudo) || !isAtRisk {
		return nil
	}
	finding := "runs " + c.sudo + ", and this machine has its own etcd member: " + r.Members[0].Description
	return &Refusal{Tool: c.sudo, Finding: finding, OnMemberHost: true}
}
