package report

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// members returns the members of the restored cluster or, if there is none, of the running one from which the backup was saved.
func (r Report) members() []verify.MemberStatus {
	switch {
	case r.Runbook != nil:
		return r.Runbook.Members
	case r.Backup != nil && r.Backup.Taken != nil:
		return r.Backup.Taken.Members
	}
	return nil
}

// memberTable returns the members as they were seen, with a head; nothing if none was looked for.
func (r Report) memberTable() (rows [][]string) {
	for _, m := range r.members() {
		leader := known(m.Leader, plain, "")
		if m.Member != 0 && m.Leader == 0 {
			leader = "none"
		}
		rows = append(rows, []string{
			cmp.Or(m.Name, m.Endpoint), known(m.Cluster, plain, ""), known(m.Member, plain, ""), leader, known(m.Revision, plain, ""),
			known(m.Applied, plain, ""), known(m.Hash, plain, ""), m.Version, oneLine(strings.Join(notes(m), "; ")),
		})
	}
	if len(rows) > 0 {
		rows = append([][]string{{"member", "cluster ID", "member ID", "leader", "revision", "raft index", "HashKV", "etcd", ""}}, rows...)
	}
	return rows
}

// notes returns what is unusual about a member, and the last lines of its log that say "fatal" or "panic".
func notes(m verify.MemberStatus) (all []string) {
	if m.Fault != "" {
		all = append(all, m.Fault)
	}
	if m.Learner {
		all = append(all, "learner")
	}
	if m.InBackup {
		all = append(all, "member ID of the backup")
	}
	for _, alarm := range m.Alarms {
		all = append(all, "alarm "+alarm)
	}
	for _, line := range m.Log {
		all = append(all, "log: "+line)
	}
	return all
}

// Aligned returns the rows as lines, with columns of equal width.
func Aligned(rows [][]string) []string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(table, strings.Join(row, "\t")) //nolint:errcheck // a builder takes everything
	}
	table.Flush() //nolint:errcheck // the same
	return strings.FieldsFunc(text.String(), func(r rune) bool { return r == '\n' })
}
