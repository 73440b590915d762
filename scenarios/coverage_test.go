package scenarios_test

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// PreviewSpecs discards a spec that is not in a container.
var _ = Describe("the labels", func() {
	It("select a scenario of every fault and recovery method for CI", Label("smoke"), func() {
		runsInCI := types.MustParseLabelFilter("!full && !/^version:/ && !track-record") // as in .ci/suites
		labels := map[string]bool{}
		for _, scenario := range suite.preview.SpecReports {
			for _, label := range scenario.Labels() {
				labels[label] = labels[label] || runsInCI(scenario.Labels())
			}
		}
		for _, name := range faults.Names() {
			Expect(labels["fault:"+name]).To(BeTrue(), "no scenario in CI has the label fault:%s", name)
		}
		for _, method := range spec.RecoveryMethods() {
			name := strings.TrimSuffix(method.Name, "-after") // the labels have the values of --recovery
			Expect(labels["via:"+name]).To(BeTrue(), "no scenario in CI has the label via:%s", name)
		}
	})
})
