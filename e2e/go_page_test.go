//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// An example without an expected output is only compiled, because another spec runs the same steps.
var _ = Describe("the Go test on a page", func() {
	DescribeTable("works unchanged in a separate module", func(ctx SpecContext, page, output string) {
		dir := tempPath("go-page")
		Expect(os.Mkdir(dir, 0o700)).To(Succeed())
		code := must(os.ReadFile("../" + page))
		if filepath.Ext(page) == ".md" {
			code = goBlock("../"+page, "drill/drilltest")
		}
		gomod := regexp.MustCompile(`(?m)^module .*$`).ReplaceAllString(string(must(os.ReadFile("../go.mod"))), "module example.com/recovery")
		gomod += "\nrequire github.com/etcd-drill/etcd-drill v0.0.0\n"
		for name, text := range map[string][]byte{"go.mod": []byte(gomod), "recovery_test.go": code} {
			Expect(os.WriteFile(filepath.Join(dir, name), text, 0o600)).To(Succeed())
		}
		args := []string{"test", "-vet=off", "-ldflags=-s -w", "-count=1", "-v", "."}
		if output == "" {
			args = []string{"list", "-test", "-export", "."} // compiles, but does not link
		}
		session := goInModule(ctx, dir, []string{"CGO_ENABLED=0"}, args...)
		Expect(string(session.Out.Contents())).To(ContainSubstring(output))
	},
		Entry(nil, "docs/ginkgo.md", ""),
		Entry(nil, Label("nightly"), "e2e/consumer/restores_test.go", ""),
		Entry(nil, Label("nightly"), "docs/application.md", "--- PASS: TestRestore"),
	)
})
