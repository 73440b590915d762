//go:build integration

package workflow_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// difference is an intended difference between flags and steps.
type difference struct {
	facts   string // a regular expression for the facts that only one side has
	methods string // a regular expression for the recovery methods; empty for all
	reason  string
}

func intendedDifferences() []difference {
	return []difference{
		{`demand: UnknownEntries`, "snapshot|db|seed|replay", "a scenario's workload is throttled, so no write need be in flight"},
		{`demand: LostWrites`, "snapshot-before", "the steps decide whether writes follow the backup"},
		{`a learner was promoted \(only as steps\)`, "seed", "the step adds learners, as recovery tools do"},
		{`field: notes \(only as flags\)`, "seed", "the flag adds voting members, and says so"},
		{`field: scenario`, "", "it lists the steps"},
		{`field: clients`, "restart|snapshot|db|seed|replay|force", "a rehearsal that loses quorum is described by its recovery time"},
		{`field: spec\.route`, "", "a scenario can have any number of recovery methods"},
		{`field: (plan|identity\.plannedCluster)`, "restart|replace", "these steps change the running cluster, and follow no plan"},
		{`field: outage\.reason`, "replace", "only an expect step observes that quorum is kept"},
		{`part: (start|elect|first read|all members agree)`, "restart", "a heal step does not know which members it has to start"},
		{`phase: (disaster|recover)`, "replace", "a scenario has these phases only if it loses quorum or restores a backup"},
	}
}

// isOnlyRunAsStepsHere reports whether no other integration test runs a recovery method as steps.
func isOnlyRunAsStepsHere(method string) bool { return method == "seed" || method == "replace" }

func withDefaults(*spec.Spec) {}

func TestFlagsAndStepsAgree(t *testing.T) {
	t.Parallel()
	compareFlagsAndSteps(t, isOnlyRunAsStepsHere, withDefaults)
}

// compareFlagsAndSteps runs each selected recovery method as flags and as steps, and compares how the two runs were judged and reported.
func compareFlagsAndSteps(t *testing.T, isSelected func(method string) bool, change func(*spec.Spec)) {
	for _, method := range spec.RecoveryMethods() {
		if !isSelected(method.Name) {
			continue
		}
		t.Run(method.Name, func(t *testing.T) {
			t.Parallel()
			d := disasters()[method.Name]
			flags := runtest.ScenarioSpec(3, "")
			flags.Fault = d.fault
			flags.Lose = faults.Members(d.lose...)
			steps := runtest.ScenarioSpec(3, d.steps)
			change(&flags)
			change(&steps)
			asFlags := factsOfRun(t, method.Apply(flags))
			asSteps := factsOfRun(t, steps)
			differing := slices.Concat(onlyIn("flags", asFlags, asSteps), onlyIn("steps", asSteps, asFlags))
			for _, intended := range intendedDifferences() {
				if !regexp.MustCompile(intended.methods).MatchString(method.Name) {
					continue
				}
				before := len(differing)
				if differing = slices.DeleteFunc(differing, regexp.MustCompile("^"+intended.facts).MatchString); len(differing) == before {
					t.Errorf("%q no longer differs, although %s", intended.facts, intended.reason)
				}
			}
			for _, fact := range differing {
				t.Error(fact)
			}
		})
	}
}

// onlyIn returns the facts of one side that the other lacks.
func onlyIn(side string, facts, other map[string]bool) (missing []string) {
	for _, fact := range slices.Sorted(maps.Keys(facts)) {
		if !other[fact] {
			missing = append(missing, fact+" (only as "+side+")")
		}
	}
	return missing
}

// factsOfRun runs a drill that must pass, and describes everything about it that depends neither on timing nor on the data.
func factsOfRun(t *testing.T, s spec.Spec) map[string]bool {
	opts := runtest.ScenarioOptions(t)
	result := runtest.MustPass(t, s, opts)
	facts := map[string]bool{}
	add := func(format string, args ...any) { facts[fmt.Sprintf(format, args...)] = true }
	dir := artifacts.Folder(opts.Folder)
	evidence := runtest.ReadEvidence(t, dir)
	required := evidence.Required
	if s.Scenario != "" {
		dir = dir.ScenarioHistory(1)
		evidence = runtest.ReadEvidence(t, dir)
	}
	required = slices.Concat(required, evidence.Required, runtest.ReadEvidence(t, dir.CrashTest()).Required)
	for _, check := range result.Verdict.Checks {
		add("result: %s %s %s", check.Check, check.State, check.Waiver)
	}
	for field, value := range reflect.ValueOf(evidence.Demands).Fields() {
		if !value.IsZero() {
			add("demand: %s", field.Name)
		}
	}
	for _, requirement := range required {
		slices.Sort(requirement.Subjects) // a replacement is listed last
		add("required: %s %s", requirement.Check, runtest.Must(json.Marshal(requirement))(t))
	}
	if result.Plan != nil && result.Plan.Route == recovery.RouteSeed.Text() {
		log := runtest.Must(os.ReadFile(artifacts.Folder(opts.Folder).EtcdLog("m1-g2")))(t) // of the restored member
		if bytes.Contains(log, []byte(`"promote member"`)) {
			add("a learner was promoted")
		}
	}
	if evidence.Probes != nil {
		add("probes: %v", evidence.Probes.Done)
	}
	if evidence.Fence != nil {
		add("old member: %s", evidence.Fence.OldMember)
	}
	if evidence.Backup != nil && evidence.Backup.Taken.At.After(evidence.Outage.SignalAt) { // before the fault, all members are equal
		var source recovery.Source
		if err := artifacts.ReadJSON(dir.Source(), &source); err != nil {
			t.Fatal(err)
		}
		add("backup from: %s", source.Member)
	}
	for name, id := range result.Identity.NewMembers {
		add("%s keeps its ID: %t", name, id == result.Identity.OldMembers[name])
	}
	addReportFacts(t, result, add)
	return facts
}

// addReportFacts adds the plan, the warnings, the parts of the time and the fields of a report.
func addReportFacts(t *testing.T, result report.Report, add func(string, ...any)) {
	if plan := result.Plan; plan != nil {
		add("field: plan is %q, loses %q, hash checked %t, warns %q", plan.Route, plan.Loses, plan.HashChecked, withoutNumbers(plan.Warnings))
	}
	add("assumed: %q", result.Assumed)
	for _, phase := range result.Phases {
		add("phase: %s", phase.Name)
	}
	attributed := result.RTO.Gap
	for _, part := range result.RTO.Parts {
		add("part: %s", part.Name)
		if attributed += part.Duration; part.Name == report.PartFirstWrite && attributed != result.RTO.Total {
			t.Errorf("the parts add up to %s, but the total is %s", attributed, result.RTO.Total)
		}
		if outage := result.Outage; part.Name == report.PartDetect && outage != nil && outage.QuorumLost {
			add("the observation is brief: %t", outage.Exited)
			add("the time includes the observation: %t", part.Duration >= min(outage.Observed, faults.DefaultWindow))
		}
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(runtest.Must(json.Marshal(result))(t), &fields); err != nil {
		t.Fatal(err)
	}
	// These fields describe the request, not the run.
	delete(fields, "specWarnings")
	delete(fields, "titleParts")
	delete(fields, "test")
	for name, value := range fields {
		add("field: %s", name)
		var inner map[string]json.RawMessage
		dependsOnTiming := name == "verdict" || name == "runtime" || name == "clients" // an election depends on which member was the leader
		if !dependsOnTiming && json.Unmarshal(value, &inner) == nil {
			for innerName := range inner {
				add("field: %s.%s", name, innerName)
			}
		}
	}
}

func withoutNumbers(texts []string) string {
	return regexp.MustCompile(`\d+`).ReplaceAllString(strings.Join(texts, "; "), "N")
}
