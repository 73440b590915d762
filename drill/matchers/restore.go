package matchers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/onsi/gomega/types"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// HaveIntactKeyspace succeeds if a backup was restored, and the evidence shows that every member has exactly the data up to the restore
// point. Writes after that point may be lost. It matches a drill.Report, or a *drilltest.Cluster after a restore.
//
// It fails for a run without a restore or without keys, and if any check has failed or has not run, except for those that
// HaveFreshClusterID covers. Steps after the restore are verified when the test ends. Without the workload, it fails at once if they have
// made another restore necessary.
func HaveIntactKeyspace() types.GomegaMatcher {
	return restoreMatcher{name: "HaveIntactKeyspace", claim: "an intact keyspace", objection: objectToKeyspace}
}

// HaveFreshClusterID succeeds if a backup was restored, and every restored member has reported the planned cluster ID, which no earlier
// cluster of the run has had. It matches a drill.Report, or a *drilltest.Cluster after a restore.
//
// It fails for a run without a restore, and if a member has an old member's ID or has not rejected an old member.
func HaveFreshClusterID() types.GomegaMatcher {
	return restoreMatcher{name: "HaveFreshClusterID", claim: "a fresh cluster ID", objection: objectToClusterID}
}

// restoreMatcher matches a run that has restored a backup, unless objection returns a reason.
type restoreMatcher struct {
	name      string
	claim     string
	objection func(drill.Report) string
}

// reporter is a *drilltest.Cluster.
type reporter interface{ Report() drill.Report }

func reportOf(actual any) (drill.Report, bool) {
	if c, ok := actual.(reporter); ok {
		return c.Report(), true
	}
	result, ok := actual.(drill.Report)
	return result, ok
}

// reason returns why the run does not match, or "" if it does.
func (m restoreMatcher) reason(result drill.Report) string {
	switch {
	case len(report.Restores(result)) == 0:
		return "no backup was restored. To check a healed or forced cluster, match the Verdict of Finish's report with BeIntact"
	case result.Verdict.Outcome == "":
		return "the restored cluster was not verified"
	}
	return m.objection(result)
}

// Match implements types.GomegaMatcher.
func (m restoreMatcher) Match(actual any) (bool, error) {
	result, ok := reportOf(actual)
	if !ok {
		return false, fmt.Errorf("%s expects a *drilltest.Cluster or a drill.Report, but got a value of type %T", m.name, actual)
	}
	return m.reason(result) == "", nil
}

// FailureMessage implements types.GomegaMatcher.
func (m restoreMatcher) FailureMessage(actual any) string {
	result, _ := reportOf(actual)
	return fmt.Sprintf("Expected the restored cluster to have %s, but %s.\n%s", m.claim, m.reason(result), indent(explainRun(result)))
}

// NegatedFailureMessage implements types.GomegaMatcher.
func (m restoreMatcher) NegatedFailureMessage(actual any) string {
	result, _ := reportOf(actual)
	return fmt.Sprintf("Expected the restored cluster not to have %s.\n%s", m.claim, indent(explainRun(result)))
}

// explainRun returns what a run has observed, and where its evidence is.
func explainRun(result drill.Report) string {
	var lines []string
	if result.Verdict.Outcome != "" {
		lines = append(lines, Explain(result.Verdict))
	}
	for _, restore := range report.Restores(result) {
		if restore.Old != 0 && restore.New != 0 {
			lines = append(lines, fmt.Sprintf("cluster ID %s, was %s", restore.New, restore.Old))
		}
	}
	if result.Failure != "" {
		lines = append(lines, "error      "+result.Failure)
	}
	return strings.Join(append(lines, "evidence   "+result.Folder), "\n")
}

func isAboutIDs(f drill.Finding) bool {
	return f.Kind == verify.StaleID || f.Kind == verify.WrongID || f.Kind == verify.Unfenced
}

func checksIDs(r verify.Result) bool {
	return r.Check == verify.CheckIdentity || r.Check == verify.CheckFence
}

func isOpen(r verify.Result) bool { return r.State != verify.Passed && r.State != verify.Waived }

func describeCheck(r verify.Result) string {
	text := strings.TrimSuffix(fmt.Sprintf("the check %s of %s", r.Check, r.Subject), " of ")
	if r.State == verify.Failed {
		return text + " has failed"
	}
	return text + " has not run"
}

func objectToKeyspace(result drill.Report) string {
	v := result.Verdict
	if i := slices.IndexFunc(v.Findings, func(f drill.Finding) bool { return !isAboutIDs(f) }); i >= 0 {
		return "found " + findingLine(v.Findings[i])
	}
	if i := slices.IndexFunc(v.Checks, func(r verify.Result) bool { return isOpen(r) && !checksIDs(r) }); i >= 0 {
		return describeCheck(v.Checks[i])
	}
	if v.Compared.Members == 0 {
		return "no member's data was compared"
	}
	if v.Compared.Keys == 0 {
		return "the backup has no keys, so the restore proves nothing. Call StartWorkload first, or write a key before the backup"
	}
	return ""
}

func objectToClusterID(result drill.Report) string {
	v := result.Verdict
	if i := slices.IndexFunc(v.Findings, isAboutIDs); i >= 0 {
		return "found " + findingLine(v.Findings[i])
	}
	if i := slices.IndexFunc(v.Checks, func(r verify.Result) bool { return isOpen(r) && checksIDs(r) }); i >= 0 {
		return describeCheck(v.Checks[i])
	}
	var earlier []identity.ClusterID
	for _, restore := range report.Restores(result) {
		earlier = append(earlier, restore.Old)
		switch {
		case restore.Old == 0:
			return "the old cluster's ID is unknown"
		case restore.New == 0:
			return "its ID was not verified"
		case slices.Contains(earlier, restore.New):
			return fmt.Sprintf("it reuses the ID %s of an earlier cluster", restore.New)
		}
	}
	return ""
}
