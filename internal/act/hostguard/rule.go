// Package hostguard keeps a user's script from reaching real hosts and this machine's own etcd by accident. It is no security boundary.
//
// One Rule judges commands. Before a test, Rule.Review applies it to the commands that a shell parser finds in the script. During the
// test, stand-ins in the script's PATH apply it to their arguments, which covers variables and other languages.
package hostguard

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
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

// allowMarker is the text of the comment that confirms a script.
const allowMarker = "etcd-drill: allow-host-commands"

// Rule decides which commands a script may run.
type Rule struct {
	Role    Role
	Members []Member // this machine's own
	// Confirmed means that the script has the comment, so that only the Members are protected.
	Confirmed bool
	// Endpoints are the test cluster's client URLs.
	Endpoints []string
	// Listening holds this machine's TCP listeners at the time Began. If ListeningUnknown is set, any address may have had one.
	Listening        []netip.AddrPort
	ListeningUnknown bool
	Began            time.Time
}

// check returns the reason to refuse a command, or nil. isFinal means that no stand-in will see the command, so that it is also refused if
// its variables may hide something.
func (r Rule) check(c command, isFinal bool) *Refusal {
	if refusal := r.checkMembers(c); refusal != nil || r.Confirmed {
		return refusal
	}
	return cmp.Or(r.checkTool(c, isFinal), r.checkSudo(c))
}

// checkTool refuses a tool that controls real hosts, unless it only downloads, or uploads a backup.
func (r Rule) checkTool(c command, isFinal bool) *Refusal {
	if c.tool() == "etcdctl" && isFinal {
		return r.checkEtcdctl(c)
	}
	reach := reachOf(c)
	isPermitted := reach <= downloads || reach == undecided && !isFinal
	if isPermitted || reach == uploads && r.Role == Backup {
		return nil
	}
	return &Refusal{Finding: "runs " + c.tool() + ", which can reach a real member"}
}

// checkSudo refuses root's permissions for a script that may use them on one of this machine's members.
func (r Rule) checkSudo(c command) *Refusal {
	if !c.sudo || !r.Role.restores() || len(r.Members) == 0 {
		return nil
	}
	return &Refusal{Finding: "runs sudo, and this machine has its own etcd member: " + r.Members[0].Description, OnMemberHost: true}
}

// ErrRefused is wrapped by every refusal.
var ErrRefused = errors.New("the script was refused, because it could damage a real cluster")

// Refusal is the reason to refuse a script. It never quotes the script, which may contain secrets.
type Refusal struct {
	Role Role
	// Place is the subject of Finding, such as "line 2 of restore.sh". It is empty if Finding is a sentence.
	Place   string
	Finding string
	// OnMemberHost means that the script is refused for its permissions, and not for what it does.
	OnMemberHost bool
	// Unconditional means that the comment does not help.
	Unconditional bool
}

// at sets the place to a line of a file, or to the command line if file is empty. A nil refusal stays nil.
func (r *Refusal) at(file string, line int) *Refusal {
	switch {
	case r == nil:
	case file == "":
		r.Place = "the command line"
	default:
		r.Place = fmt.Sprintf("line %d of %s", line, shell.Path(file))
	}
	return r
}

// err returns an error that wraps ErrRefused, and has the remedy.
func (r *Refusal) err() error {
	remedy := "Do one of these:\n" +
		"  - Replace every command for real hosts with one that uses the test cluster's variables (docs/scripts.md).\n" +
		"  - Run it unchanged on a disposable cluster, under `etcd-drill observe --require-restore` (docs/unchanged-runbook.md)."
	if r.OnMemberHost {
		remedy = "Run the test on a different machine, or as a user who cannot write to that data."
	}
	if !r.Unconditional {
		remedy += "\nIf it is safe to run on this machine, add this comment to the script, or to a script that calls the command:\n" +
			"  # " + allowMarker
	}
	refused := fmt.Errorf("%s: %w: %s.\nScripts run on this machine with your permissions, not in a sandbox",
		r.Role, ErrRefused, strings.TrimSpace(r.Place+" "+r.Finding))
	return problem.Next(refused, "%s", remedy)
}
