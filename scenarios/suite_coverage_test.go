package scenarios_test

import (
	"os"
	"regexp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// This spec is outside any container on purpose, so that the following hook notices if Ginkgo discards such specs.
var _ = It("a spec outside a container is listed", func() {
	Expect(selectedSpecs(suite.preview)).To(ContainElement(CurrentSpecReport().FullText()))
})

var _ = ReportBeforeSuite(func(report Report) {
	if suite.preview.SuiteDescription != "" { // the preview itself runs this hook too
		Expect(report.PreRunStats.TotalSpecs).To(Equal(len(suite.preview.SpecReports)), "the suite should have every spec of its preview")
	}
})

var _ = Describe("the labels", func() {
	It("give CI a scenario of every fault and recovery method, and none that builds another etcd", func() {
		isInCI := types.MustParseLabelFilter("!nightly && !soak")
		labels := []string{"fault:lose-node"} // needs Kubernetes, so only make test-kube has its scenario
		for _, scenario := range suite.preview.SpecReports {
			if isInCI(scenario.Labels()) {
				Expect(versionsOf(scenario)).To(BeEmpty(), "%q needs the label nightly", scenario.FullText())
				labels = append(labels, scenario.Labels()...)
			}
		}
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
