package scenarios_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// This spec is outside any container on purpose, so that the following hook notices if Ginkgo discards such specs.
var _ = It("a spec outside a container is listed", Label("smoke"), func() {
	Expect(selectedSpecs(suite.preview)).To(ContainElement(CurrentSpecReport().FullText()))
})

var _ = ReportBeforeSuite(func(report Report) {
	if suite.preview.SuiteDescription != "" { // the preview itself runs this hook too
		Expect(report.PreRunStats.TotalSpecs).To(Equal(len(suite.preview.SpecReports)), "the suite should have every spec of its preview")
	}
})

var _ = Describe("the labels", Label("smoke"), func() {
	It("select every spec for the nightly tests, on a runtime that can run it", func(ctx SpecContext) {
		nightly := selectionsOf(ctx, ".ci/all")
		var dropped []string
		for _, scenario := range suite.preview.SpecReports {
			if !nightly.run(scenario) {
				dropped = append(dropped, scenario.FullText())
			}
		}
		Expect(dropped).To(BeEmpty())
	})

	It("select every ordinary spec, and a scenario of every fault and recovery method, for CI", func(ctx SpecContext) {
		suites := []string{"smoke"} // make test runs it
		for _, row := range regexp.MustCompile(`(?m)^ci +\S+ +\d+ (.*)`).FindAllSubmatch(must(os.ReadFile("../.ci/parts")), -1) {
			suites = append(suites, strings.Fields(string(row[1]))...)
		}
		ci := selectionsOf(ctx, ".ci/suites", suites...)
		isOrdinary := types.MustParseLabelFilter("!full && !/^version:/ && !track-record")
		var dropped, labels []string
		for _, scenario := range suite.preview.SpecReports {
			if ci.run(scenario) {
				labels = append(labels, scenario.Labels()...)
			} else if isOrdinary(scenario.Labels()) {
				dropped = append(dropped, scenario.FullText())
			}
		}
		Expect(dropped).To(BeEmpty())
		for _, name := range faults.Names() {
			Expect(slices.Contains(labels, "fault:"+name)).To(BeTrue(), "no scenario in CI has the label fault:%s", name)
		}
		for _, method := range spec.RecoveryMethods() {
			name := strings.TrimSuffix(method.Name, "-after") // the labels have the values of --recovery
			Expect(slices.Contains(labels, "via:"+name)).To(BeTrue(), "no scenario in CI has the label via:%s", name)
		}
	})

	It("select every short spec for one of the pods", func() {
		job := string(must(os.ReadFile("../deploy/scenarios.yaml")))
		completions := regexp.MustCompile(`completions: (\d+)`).FindStringSubmatch(job)
		Expect(completions).NotTo(BeNil())
		Expect(job).To(MatchRegexp(`name: SHARES\s+value: "%s"`, completions[1]))
	})
})

// selection is one run of this suite by a script in .ci.
type selection struct {
	runtime host.Choice // empty unless the script sets it
	filter  types.LabelFilter
}

type selections []selection

// run reports whether any selection has the spec, on a runtime that does not skip it.
func (all selections) run(scenario SpecReport) bool {
	labels := scenario.Labels()
	needsLocal := slices.Contains(labels, needsProcesses) || slices.Contains(labels, needsFaultyDisks)
	return slices.ContainsFunc(all, func(s selection) bool { return s.filter(labels) && (!needsLocal || s.runtime == host.Process) })
}

// selectionsOf runs a copy of a script in .ci, in which the commands that it calls only record their arguments.
func selectionsOf(ctx SpecContext, script string, args ...string) (found selections) {
	GinkgoHelper()
	dir := GinkgoT().TempDir()
	Expect(os.Mkdir(filepath.Join(dir, ".ci"), 0o700)).To(Succeed())
	recorder := []byte("#!/bin/sh\necho \"$ETCD_DRILL_RUNTIME:$*\" >>\"$CALLS\"\n")
	Expect(os.WriteFile(filepath.Join(dir, "go"), recorder, 0o700)).To(Succeed())
	for _, path := range must(filepath.Glob("../.ci/*")) {
		name, text := filepath.Base(path), recorder
		if name == "all" || name == "suites" || name == "parts" {
			text = must(os.ReadFile(path))
		}
		Expect(os.WriteFile(filepath.Join(dir, ".ci", name), text, 0o700)).To(Succeed())
	}
	calls := filepath.Join(dir, "calls")
	cmd := exec.CommandContext(ctx, filepath.Join(dir, script), args...)
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CALLS=" + calls, "GOTESTSUM=gotestsum"}
	output, _ := cmd.CombinedOutput() // the suites that read the output of go fail, and the others still run
	call := regexp.MustCompile(`(?m)^(\w*):.* --label-filter=(.*) --output-dir=.* \./scenarios\b`)
	for _, match := range call.FindAllStringSubmatch(string(must(os.ReadFile(calls))), -1) {
		found = append(found, selection{runtime: host.Choice(match[1]), filter: types.MustParseLabelFilter(match[2])})
	}
	Expect(found).NotTo(BeEmpty(), "%s", output)
	return found
}
