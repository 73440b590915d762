//go:build e2e

package e2e

import (
	"os"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// readmeArgs returns the arguments of the README's only etcd-drill command that starts with prefix. Paths in docs/ are made absolute.
func readmeArgs(prefix string) []string {
	GinkgoHelper()
	command := regexp.MustCompile("(?m)(?:^|`)etcd-drill (" + regexp.QuoteMeta(prefix) + " [^`#\n]*)")
	found := command.FindAllStringSubmatch(string(must(os.ReadFile("../README.md"))), -1)
	Expect(found).To(HaveLen(1), "the README should have one command that starts with %q", prefix)
	args := strings.Fields(found[0][1])
	for i, arg := range args {
		if strings.HasPrefix(arg, "docs/") {
			args[i] = absolute("../" + arg)
		}
	}
	return args
}

// The README's benchmark runs in bench_test.go, and its Ginkgo spec in go_page_test.go.
var _ = Describe("README.md", func() {
	It("shows the first spec of the manual, and stays short", func() {
		Expect(string(goBlock("../docs/ginkgo.md", "drill/drilltest"))).To(ContainSubstring(string(goBlock("../README.md", "drilltest"))))
		Expect(strings.Count(string(must(os.ReadFile("../README.md"))), "\n")).To(BeNumerically("<", 110))
	})

	It("checks a backup", Label("command:check"), func(ctx SpecContext) {
		u := processUser()
		u.put("backup.db", must(os.ReadFile(kubernetesBackup)))
		u.call(readmeArgs("check")...).expectExit(ctx, 0)
	})

	It("shows the scenario that scenario_test.go runs", func() {
		path := absolute(scenarioLibrary + "/restored-twice.yaml")
		Expect(readmeArgs("rehearse --scenario")).To(HaveExactElements("rehearse", "--scenario", path))
	})

	It("shows the drill that user_runbook_test.go runs", func() {
		Expect(readmeArgs("rehearse --runbook")).To(HaveExactElements("rehearse", "--runbook", exampleRunbook("restore.sh")))
	})
})
