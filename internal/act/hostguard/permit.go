package hostguard

import (
	"slices"
	"strings"
)

// allowMarker starts the comment that lifts rules for a script.
const allowMarker = "etcd-drill: allow-host-commands"

// Permit is what the comments of a script lift. No comment lifts the protection of this machine's members.
type Permit struct {
	// General is set by a comment without names, which lifts every rule but the one for etcdctl.
	General bool
	Tools   []string
}

// addComment adds what a comment lifts. It has names only if every word after the marker is a guarded tool; otherwise, those are a remark.
func (p *Permit) addComment(text string) {
	rest, found := strings.CutPrefix(strings.TrimLeft(text, "#/ \t"), allowMarker)
	if !found {
		return
	}
	names := strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune(" \t\r,:", r) })
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return !isGuardedName(name) }) {
		p.General = true
		return
	}
	p.Tools = append(p.Tools, names...)
}

// and returns what either permit lifts.
func (p Permit) and(other Permit) Permit {
	return Permit{General: p.General || other.General, Tools: slices.Concat(p.Tools, other.Tools)}
}

func (p Permit) allows(tool string) bool {
	return slices.Contains(p.Tools, tool) || p.General && tool != "etcdctl"
}

// PermitOf returns what the comments in all of a command's scripts lift. A stand-in cannot tell which of them has called it.
func PermitOf(argv []string) (permit Permit) {
	for _, s := range readCommand(argv) {
		permit = permit.and(s.permit)
	}
	return permit
}
