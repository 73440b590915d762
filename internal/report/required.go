package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Supplements returns the evidence in the report's sections about the kube-apiserver, the user's check and the user's backup.
func Supplements(r Report) verify.Supplements {
	s := verify.Supplements{Kubernetes: r.APIServer.evidence(), UserCheck: r.OwnCheck.evidence()}
	if r.Backup != nil {
		s.V2Keys = new(r.Backup.V2Keys)
		if r.Backup.Against != nil {
			s.SameCluster = new(!r.Backup.Against.Other)
		}
	}
	return s
}

// checkRow describes the subjects of one required check that have the same state for the same reason.
type checkRow struct {
	Check  string
	Name   string // the check and, unless the row covers all of them, its subjects
	Label  string
	Class  string // the CSS class
	Reason string
}

// Subjects returns the row's subjects in parentheses, or "" if the row covers all subjects of the check.
func (row checkRow) Subjects() string {
	return strings.TrimSpace(strings.TrimPrefix(row.Name, row.Check))
}

// checkRows returns the rows for the results in the given state.
func (r Report) checkRows(state verify.State, label, class string) (rows []checkRow) {
	results := r.Verdict.Checks
	for i, result := range results {
		same := func(other verify.Result) bool {
			return other.Check == result.Check && other.State == state && other.Reason == result.Reason
		}
		if result.State != state || slices.ContainsFunc(results[:i], same) {
			continue
		}
		var subjects []string
		partial := false
		for _, other := range results {
			if same(other) {
				subjects = append(subjects, other.Subject)
			} else if other.Check == result.Check {
				partial = true
			}
		}
		name := string(result.Check)
		if partial {
			name += " (" + strings.Join(subjects, ", ") + ")"
		}
		reason := cmp.Or(result.Reason, "the evidence has no result for this check")
		rows = append(rows, checkRow{Check: string(result.Check), Name: name, Label: label, Class: class, Reason: reason})
	}
	return rows
}

// checkName returns a check's name for use in a sentence.
func checkName(check verify.Check) string {
	return cmp.Or(map[verify.Check]string{
		verify.CheckOutage:          "quorum loss",
		verify.CheckPrefix:          "acknowledged writes",
		verify.CheckBackup:          "backup contents",
		verify.CheckRunningCluster:  "hashes of the running cluster",
		verify.CheckMembers:         "members' data",
		verify.CheckBump:            "revision bump",
		verify.CheckIdentity:        "cluster ID",
		verify.CheckFence:           "fencing",
		verify.CheckState:           "leases and users",
		verify.CheckMemberList:      "member list",
		verify.CheckWatch:           "watches",
		verify.CheckClients:         "client guarantees",
		verify.CheckInvalidRequests: "invalid requests",
		verify.CheckVersion:         "etcd version",
		verify.CheckCanary:          "first write",
		verify.CheckCrashTest:       "crash test",
		verify.CheckInterruptions:   "interruptions",
		verify.CheckKubernetes:      "Kubernetes objects",
		verify.CheckUser:            "--verify command",
		verify.CheckV2Keys:          "v2 keys",
		verify.CheckSameCluster:     "same cluster",
	}[check], string(check))
}

func (r Report) waived() []checkRow { return r.checkRows(verify.Waived, "waived", "skipped") }

// notRun returns the required checks that did not run. They are omitted from a failure, which ends a run early.
func (r Report) notRun() []checkRow {
	if r.outcome() == verify.Damaged {
		return nil
	}
	return r.checkRows(verify.NotRun, "not run", "unproved")
}

// checkLines returns the lines that list the required checks that did not run, and those that were waived, grouped by the reason.
func (r Report) checkLines() []string {
	var lines, reasons, waived []string
	if rows := r.notRun(); len(rows) > 0 {
		lines = labelLines("No result:", []string{namesOf(rows)})
	}
	// Normally an answer explains a failed check, but the answers come from report.json, which a stored run may lack.
	if rows := r.checkRows(verify.Failed, "", ""); len(rows) > 0 && r.outcome() == verify.Intact && Supplements(r) == (verify.Supplements{}) {
		lines = append(lines, labelLines("Failed:", []string{namesOf(rows)})...)
	}
	names := map[string][]string{}
	for _, row := range r.waived() {
		if names[row.Reason] == nil {
			reasons = append(reasons, row.Reason)
		}
		subjects := strings.TrimPrefix(row.Name, row.Check)
		names[row.Reason] = append(names[row.Reason], checkName(verify.Check(row.Check))+subjects)
	}
	for _, reason := range reasons {
		waived = append(waived, fmt.Sprintf("%s: %s", strings.Join(names[reason], ", "), reason))
	}
	return append(lines, labelLines("Waived:", waived)...)
}

func namesOf(rows []checkRow) string {
	return strings.Join(mapSlice(rows, func(row checkRow) string { return row.Name }), ", ")
}
