package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/intake"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The unsuccessful outcomes. The table has the details.
var (
	errUnsound  = errors.New("the newest backup is damaged")
	errDoubtful = errors.New("the newest backup is unknown, could not be checked or has no keys")
)

// choose puts the newest backup first, compares the others with it, and says what to restore.
func (i *inspection) choose() error {
	var all []*intake.Backup
	for _, row := range i.Backups {
		all = append(all, row.backup)
	}
	if meant := intake.Meant(all); len(meant) > 0 {
		all = meant
	}
	if len(all) == 0 {
		return nil
	}
	i.Backups = slices.DeleteFunc(i.Backups, func(row inspected) bool { return !slices.Contains(all, row.backup) })
	intake.Sort(all) // the checks have revealed heartbeats and archive entry times
	slices.SortFunc(i.Backups, func(a, b inspected) int { return slices.Index(all, a.backup) - slices.Index(all, b.backup) })
	choice, err := intake.Choose(all, i.differ)
	if err != nil {
		return err
	}
	at := i.placeOf(choice.Newest)
	newest := i.Backups[at]
	i.Backups = slices.Insert(slices.Delete(i.Backups, at, at+1), 0, newest)
	i.notes = append(i.notes, choice.Warnings...)
	i.advise(choice.Doubt)
	return i.compareWithFirst()
}

func (i *inspection) placeOf(backup *intake.Backup) int {
	return slices.IndexFunc(i.Backups, func(row inspected) bool { return row.backup == backup })
}

// differ reports whether two backups have different records at one revision.
func (i *inspection) differ(a, b *intake.Backup) (bool, error) {
	common, err := i.Backups[i.placeOf(a)].compare(i.Backups[i.placeOf(b)])
	return common.Differs > 0, err
}

func (i inspected) compare(other inspected) (offline.Common, error) {
	return offline.Compare(i.digested(), other.digested())
}

func (i inspected) digested() offline.Digested {
	return offline.Digested{Source: *i.Source, Digests: i.digests}
}

// compareWithFirst compares the records of the backups with those of the first.
func (i *inspection) compareWithFirst() error {
	first := i.Backups[0]
	for at := range i.Backups[1:] {
		row := &i.Backups[at+1]
		if first.Source == nil || row.Source == nil {
			continue
		}
		common, err := first.compare(*row)
		if err != nil {
			return err
		}
		if row.Common = &common; common.OneHistory() {
			row.Loses = max(offline.RevisionsBetween(*row.Source, *first.Source), 0)
		}
	}
	return nil
}

// advise says what to restore. If the newest backup is unusable, it recommends the previous one.
func (i *inspection) advise(doubt string) {
	hasKeys := func(row inspected) bool { return row.Source != nil && row.Source.Keys > 0 }
	newest, at := i.Backups[0], slices.IndexFunc(i.Backups, hasKeys)
	switch {
	case doubt != "":
		i.advice, i.outcome = "None is recommended. "+doubt+". etcd-drill runbook FILE prints the commands for one of them.", errDoubtful
		return
	case newest.Damaged:
		i.outcome = errUnsound
	case !hasKeys(newest):
		i.outcome = errDoubtful
	}
	if at < 0 {
		i.advice = "None can be restored."
		return
	}
	i.Restore = i.Backups[at].Path
	if at > 0 {
		i.advice = intake.DisplayName(newest.Path) + " is the newest backup, and nothing can be restored from it.\n"
	}
	i.advice += fmt.Sprintf("Restore every member from %s; etcd-drill runbook %s prints the commands.", intake.DisplayName(i.Restore),
		recovery.QuotePath(i.Restore))
}

func writeInspection(w io.Writer, i inspection) error {
	rows := [][]string{{"FILE", "SAVED (UTC)", "BASED ON", "REVISION", "KEYS", "CLUSTER", "DIFFERENCE TO THE FIRST"}}
	for _, row := range i.Backups {
		saved := ""
		if !row.AgeSince.IsZero() {
			saved = row.AgeSince.UTC().Format("2006-01-02 15:04")
		}
		rows = append(rows, []string{intake.DisplayName(row.Path), saved, row.AgeSource.Description(), row.text(i.Backups[0])})
	}
	lines := report.Aligned(rows)
	for _, warning := range append(i.Backups[0].warnings(), i.notes...) {
		lines = append(lines, "Warning: "+shell.Escape(warning))
	}
	return report.WriteLines(w, append(lines, strings.Split(i.advice, "\n")...))
}

// text returns the columns from REVISION on.
func (i inspected) text(first inspected) string {
	if i.Source == nil {
		return "\t\t\t" + shell.Escape(i.Problem)
	}
	var members []string
	for _, member := range i.Source.Members {
		members = append(members, member.Name)
	}
	cluster := shell.Escape(strings.Join(members, ","))
	return fmt.Sprintf("%d\t%d\t%s\t%s", i.Source.RestorePoint, i.Source.Keys, cluster, i.difference(first))
}

func (i inspected) difference(first inspected) string {
	switch {
	case i.Common == nil:
		return ""
	case !i.backup.SharesMember(first.backup):
		return "other members"
	case i.Common.Differs > 0:
		return fmt.Sprintf("other data from revision %d on", i.Common.Differs)
	case i.Common.Until == 0:
		return "no common record"
	case i.Loses > 0:
		return fmt.Sprintf("%d revisions less", i.Loses)
	}
	return "none"
}

// warnings returns the warnings about this backup.
func (i inspected) warnings() []string {
	if i.Source == nil {
		return nil
	}
	warnings := slices.Clone(i.Source.Warnings)
	if slices.ContainsFunc(i.Source.Alarms, func(a ledger.Alarm) bool { return a.Type == "CORRUPT" }) {
		warnings = append(warnings, "alarm CORRUPT: members of its cluster held different data; inspect backups of several members")
	}
	return warnings
}
