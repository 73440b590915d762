package restore

import (
	"fmt"
	"io"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// notice is something that the user must know before confirming.
type notice struct {
	kind noticeKind
	text string
}

type noticeKind string

const (
	noticeBackup       noticeKind = "backup"
	noticeAlarm        noticeKind = "alarm"
	noticeClients      noticeKind = "clients"
	noticeLearner      noticeKind = "learner"
	noticeUnstarted    noticeKind = "unstarted"
	noticeForced       noticeKind = "forced"
	noticeOldMembers   noticeKind = "old members"
	noticeOtherCluster noticeKind = "other cluster"
	noticeUnidentified noticeKind = "unidentified"
	noticeNewerData    noticeKind = "newer data"
	noticeNewerMember  noticeKind = "newer member"
	noticeRisk         noticeKind = "risk"
	noticeOtherFiles   noticeKind = "other files"
	noticeNoWAL        noticeKind = "no WAL"
	noticeHiddenWrites noticeKind = "hidden writes"
	noticeNoWrites     noticeKind = "no writes"
	noticeNoOldData    noticeKind = "no old data"
	noticeGuards       noticeKind = "guards"
	noticeReuse        noticeKind = "reuse"
	noticeRevision     noticeKind = "revision"
	noticeEveryNode    noticeKind = "every node"
)

func noticef(kind noticeKind, format string, args ...any) notice {
	return notice{kind: kind, text: fmt.Sprintf(format, args...)}
}

// printer writes messages for the user. It escapes them, because names and URLs come from backups and from the network. Write errors are
// ignored, so that a closed terminal does not stop a restore halfway.
type printer struct{ w io.Writer }

// linef prints one line.
func (p printer) linef(format string, args ...any) {
	_, _ = io.WriteString(p.w, shell.Escape(fmt.Sprintf(format, args...))+"\n")
}

// field prints one row of the plan.
func (p printer) field(label, format string, args ...any) {
	p.linef("%-10s %s", label, fmt.Sprintf(format, args...))
}

func (p printer) warnings(notices []notice) {
	for _, n := range notices {
		p.linef("")
		p.linef("Warning: %s", n.text)
	}
}

// list joins names for use in a sentence.
func list(names []string) string { return english.WordSeries(names, "and") }
