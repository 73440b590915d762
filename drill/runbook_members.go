package drill

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// noteMembers notes the members as they were seen, with the fatal lines of etcd. A line in the runbook's log goes to the member
// with the address in it. A line without an address goes to each member that gives no answer.
func (d *Drill) noteMembers(seen []verify.MemberStatus, h Handover, p *Recovery) {
	old, printed := append(d.lostMembers(), p.Source.MemberIDs()...), exitcause.FatalLines(d.folder.RunbookLog())
	for i, m := range h.Members {
		seen[i].InBackup = slices.Contains(old, seen[i].Member)
		logs, _ := filepath.Glob(filepath.Join(filepath.Dir(m.DataDir), "*.log")) // a folder with a pattern in its name only hides its logs
		for _, log := range append(logs, filepath.Join(d.run.WorkDir(), m.Name+".log")) {
			seen[i].Log = append(seen[i].Log, exitcause.FatalLines(log)...)
		}
		for _, line := range printed {
			named := slices.IndexFunc(h.Members, func(m userscript.Member) bool { return namesAddress(line, m) })
			if named == i || named < 0 && seen[i].Fault != "" {
				seen[i].Log = append(seen[i].Log, line)
			}
		}
	}
	p.runbook.Note(seen)
}

// namesAddress tells whether a line of etcd names an address of the member, as in "listen tcp 127.0.0.1:2380: bind: …".
func namesAddress(line string, m userscript.Member) bool {
	return strings.Contains(line, " "+path.Base(m.PeerURL)+":") || strings.Contains(line, " "+path.Base(m.ClientURL)+":")
}

// noteSurvivors notes the old processes that run on a deleted database, and those that run in place of a restored member: they lack the
// first write, or etcdutl has restored a member and an etcd has ended at their address.
func (d *Drill) noteSurvivors(h Handover, run *verify.ExternalRecovery) {
	for i, m := range h.Members {
		if m.PID <= 0 || syscall.Kill(m.PID, 0) != nil {
			continue
		}
		if userscript.RunsOnDeleted(m.PID) {
			run.Unlinked = append(run.Unlinked, m.Name)
		}
		seen := run.Members[i]
		inTheWay := slices.ContainsFunc(seen.Log, func(line string) bool { return namesAddress(line, m) })
		if seen.InBackup && (seen.Fault != "" || inTheWay && d.hasRestored()) {
			run.StillOld = append(run.StillOld, m.Name)
			run.Missing = slices.DeleteFunc(run.Missing, func(name string) bool { return name == m.Name })
		}
	}
}

// hasRestored tells whether the output of the runbook has the line with which a restore ends (etcdutl/snapshot/v3_snapshot.go, Restore).
func (d *Drill) hasRestored() bool {
	printed, _ := os.ReadFile(d.folder.RunbookLog()) // people have none
	return bytes.Contains(printed, []byte("restored snapshot"))
}
