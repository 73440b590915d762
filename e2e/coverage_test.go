//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"
)

// labeled returns the values of the labels KEY:VALUE of the specs that match a label filter.
func labeled(key, filter string) (values []string) {
	matches := types.MustParseLabelFilter(filter)
	for _, spec := range suite.preview.SpecReports {
		for _, label := range spec.Labels() {
			if value, found := strings.CutPrefix(label, key+":"); found && matches(spec.Labels()) {
				values = append(values, value)
			}
		}
	}
	return values
}

func submatches(pattern string, text []byte) (values []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
		values = append(values, string(match[1]))
	}
	return values
}

var _ = ReportBeforeSuite(func(report Report) {
	if suite.preview.SuiteDescription != "" { // the preview itself runs this hook too
		listed := suite.preview.PreRunStats.TotalSpecs
		Expect(report.PreRunStats.TotalSpecs).To(Equal(listed), "the suite should have every spec of its preview")
	}
})

var _ = Describe("the labels", func() {
	It("select a spec of every command for CI", func(ctx SpecContext) {
		completion := processUser().call("__complete", "")
		completion.expectExit(ctx, 0)
		commands := submatches(`(?m)^([a-z]+)\t`, completion.Out.Contents())
		Expect(commands).To(ContainElement("rehearse"))
		if runtime.GOOS != "linux" { // its specs imitate systemd
			commands = slices.DeleteFunc(commands, func(command string) bool { return command == "diagnose" })
		}
		Expect(labeled("command", inCI)).To(ContainElements(commands))
	})

	It("select a spec of every condition of diagnose for CI", func() {
		if runtime.GOOS != "linux" {
			Skip("the specs of diagnose need Linux")
		}
		var conditions []string
		for _, path := range must(filepath.Glob("../internal/ops/diagnose/*.go")) {
			conditions = append(conditions, submatches(`\bCondition = "([^"]+)"`, must(os.ReadFile(path)))...)
		}
		Expect(conditions).To(ContainElement("healthy"))
		Expect(labeled("condition", inCI)).To(ContainElements(conditions))
	})
})
