package hostguard

import (
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// ErrRefused is wrapped by every refusal.
var ErrRefused = errors.New("the script was refused, because it could damage a real cluster or its backups")

// Refusal is the reason to refuse a script. It never quotes the script, which may contain secrets.
type Refusal struct {
	Role Role
	// Place is the subject of Finding, such as "line 2 of restore.sh". It is empty if Finding is a sentence.
	Place   string
	Finding string
	// Tool is the name with which a comment permits the call. If it is empty, only a comment without names does.
	Tool string
	// Detour says why the call is refused although it may never run, or is empty.
	Detour string
	// OnMemberHost means that the script is refused for its permissions, and not for what it does.
	OnMemberHost bool
	// Unconditional means that no comment helps.
	Unconditional bool
}

// placeOf describes a line of a file, the whole file if line is 0, or the command line if file is empty.
func placeOf(file string, line int) string {
	switch {
	case file == "":
		return "the command line"
	case line == 0:
		return shell.Path(file)
	}
	return fmt.Sprintf("line %d of %s", line, shell.Path(file))
}

// err returns an error that wraps ErrRefused, and has the remedy.
func (r *Refusal) err() error {
	text := strings.TrimSpace(r.Place+" "+r.Finding) + "."
	if r.Detour != "" {
		text += "\nThe call counts even if it never runs, because " + r.Detour + "."
	}
	refused := fmt.Errorf("%s: %w: %s\nScripts run on this machine with your permissions, not in a sandbox", r.Role, ErrRefused, text)
	return problem.Next(refused, "%s", r.remedy())
}

func (r *Refusal) remedy() string {
	remedy := "Give the script a destination for tests: use the DRILL_* variables instead of this command (docs/scripts.md)."
	switch {
	case r.OnMemberHost:
		remedy = "Run the test on a different machine, or as a user who cannot write to that data."
	case r.Role == Backup:
		remedy = "Give the script a destination for tests: back up $DRILL_ENDPOINTS into $DRILL_STORE without this command (docs/scripts.md)."
	case r.Role.restores():
		remedy += "\nOr run it unchanged on a disposable cluster, under `etcd-drill observe --require-restore` (docs/unchanged-runbook.md)."
	}
	if r.Unconditional {
		return remedy
	}
	remedy += "\nIf it is safe to run on this machine, add this comment to the script, or to a script that calls the command:\n" +
		"  " + strings.TrimSpace("# "+allowMarker+" "+r.Tool) + "\n"
	switch {
	case r.Tool == "etcdctl":
		return remedy + "With that comment, etcdctl can delete the keys of a real cluster."
	case r.OnMemberHost && r.Tool != "":
		return remedy + "With that comment, the script can delete that member's data."
	case r.Tool != "":
		return remedy + "With that comment, " + r.Tool + " can change real hosts and delete real backups."
	}
	return remedy + "With that comment, the script can change real hosts and delete real backups."
}
