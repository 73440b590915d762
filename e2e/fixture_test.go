//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

const fixtureModule = "github.com/etcd-drill/etcd-drill/fixture"

// testRun is one run of a test suite whose tests start etcd-drill.
type testRun struct {
	output string
	temp   string // the suite's TMPDIR
}

// runTests runs a test program, and checks its exit code and that no process or run record is left.
func runTests(ctx context.Context, code int, program string, args ...string) testRun {
	GinkgoHelper()
	u := processUser()
	temp := filepath.Join(u.home, "tmp")
	Expect(os.Mkdir(temp, 0o700)).To(Succeed())
	u.env = append(u.env, "ETCD_DRILL_PROGRAM="+u.program, "TMPDIR="+temp)
	u.program = program
	p := u.call(args...)
	p.expectExit(ctx, code)
	Expect(p.processes()).To(BeEmpty())
	Expect(filepath.Glob(filepath.Join(u.state, "*.jsonl"))).To(BeEmpty())
	return testRun{output: string(p.Out.Contents()), temp: temp}
}

// expectReports checks that the temporary directory holds only this many reports, and that their paths were logged.
func (r testRun) expectReports(count int) {
	GinkgoHelper()
	entries := must(os.ReadDir(r.temp))
	Expect(entries).To(HaveLen(count))
	for _, entry := range entries {
		path := filepath.Join(r.temp, entry.Name(), "report.html")
		Expect(path).To(BeARegularFile())
		Expect(r.output).To(ContainSubstring(path))
	}
}

// expectWantedFailures checks the output against each comment "// want TEXT" in a file. The format makes a regular expression of the
// comment's position and its text.
func (r testRun) expectWantedFailures(path, format string) {
	GinkgoHelper()
	source := string(must(os.ReadFile(path)))
	Expect(source).To(ContainSubstring(" // want "))
	for i, line := range strings.Split(source, "\n") {
		if _, want, found := strings.Cut(line, " // want "); found {
			position := fmt.Sprintf("%s:%d", filepath.Base(path), i+1)
			Expect(r.output).To(MatchRegexp(fmt.Sprintf(format, regexp.QuoteMeta(position), regexp.QuoteMeta(want))))
		}
	}
}

// goBlock returns the first Go example of a page that contains the text.
func goBlock(page, text string) []byte {
	GinkgoHelper()
	for _, block := range submatches("(?s)```go\n(.*?)```", must(os.ReadFile(page))) {
		if strings.Contains(block, text) {
			return []byte(block)
		}
	}
	Fail(fmt.Sprintf("%s has no Go example with %q", page, text))
	return nil
}

var _ = Describe("the fixture module", func() {
	Context("in a module with etcd client 3.5.5", Label("nightly"), Ordered, ContinueOnFailure, func() {
		var tests string
		var before, after []string // the Go version, and all module versions

		BeforeAll(func(ctx SpecContext) {
			dir := tempPath("oldclient")
			Expect(os.CopyFS(dir, os.DirFS("oldclient"))).To(Succeed())
			goTool := func(args ...string) string {
				GinkgoHelper()
				cmd := exec.CommandContext(ctx, "go", args...)
				cmd.Dir = dir
				cmd.Env = append(os.Environ(), "GOFLAGS=-trimpath", "GOWORK=off", "CGO_ENABLED=0")
				cmd.Stderr = GinkgoWriter
				return string(must(cmd.Output()))
			}
			versions := func() []string {
				return strings.Split(goTool("list", "-m", "-f", "{{.Path}} {{if .Main}}{{.GoVersion}}{{else}}{{.Version}}{{end}}", "all"), "\n")
			}
			before = versions()
			Expect(os.WriteFile(filepath.Join(dir, "manual_test.go"), goBlock("../docs/application.md", fixtureModule), 0o600)).To(Succeed())
			goTool("mod", "edit", "-replace", fixtureModule+"="+absolute("../fixture"))
			goTool("mod", "tidy")
			after = versions()
			tests = filepath.Join(dir, "oldclient.test")
			goTool("test", "-c", "-vet=off", "-ldflags=-s -w", "-o", tests)
		})

		It("adds one requirement, and changes no version", func() {
			Expect(before).To(ContainElements("example.com/oldclient 1.20", "go.etcd.io/etcd/client/v3 v3.5.5"))
			Expect(after).To(ConsistOf(append(before, fixtureModule+" v0.0.0-00010101000000-000000000000")))
		})

		It("passes the manual's test, a restore with a bump and four parallel tests, and leaves nothing behind", func(ctx SpecContext) {
			run := runTests(ctx, 0, tests, "-test.v", "-test.parallel=4", "-test.skip=^TestFails")
			for _, name := range []string{"TestRestore", "TestCacheWithBump", "TestFourInParallel"} {
				Expect(run.output).To(ContainSubstring("--- PASS: " + name))
			}
			run.expectReports(0)
		})

		It("finds a stale cache without a bump, fails at the caller's line, and keeps the reports", func(ctx SpecContext) {
			run := runTests(ctx, 1, tests, "-test.parallel=4", "-test.run=^TestFails")
			run.expectWantedFailures("oldclient/cluster_test.go", `%s: .*%s`)
			Expect(run.output).To(MatchRegexp(`step "restore: nightly":\n.*\ds\n\s+revision \d+ before the fault, 2 in the backup`))
			run.expectReports(4)
		})
	})

	It("passes the README's Ginkgo spec, and fails other specs at the caller's line", func(ctx SpecContext) {
		tests := tempPath("app.test")
		goInModule(ctx, "consumer", nil, "test", "-c", "-vet=off", "-ldflags=-s -w", "-o", tests, "./app")
		run := runTests(ctx, 1, tests, "-ginkgo.no-color")
		Expect(run.output).To(ContainSubstring("1 Passed | 2 Failed"))
		const inSpecOrCleanup = `%[2]s.*\s+In \[It\] at: \S*%[1]s |\[DeferCleanup \(Each\)\] \S*%[1]s\n[^•]*%[2]s`
		run.expectWantedFailures("consumer/app/app_test.go", inSpecOrCleanup)
		run.expectReports(2)
	})
})

// runPytest runs pytest on the example and the tests in testdata/pytest.
func runPytest(ctx context.Context, code int, args ...string) testRun {
	GinkgoHelper()
	const python = "/usr/bin/python3" // a different python3 on the PATH does not see the distribution's packages
	if exec.CommandContext(ctx, python, "-c", "import etcd3, pytest").Run() != nil {
		needs.Missing(GinkgoT(), "the packages python3-etcd3 and python3-pytest")
	}
	dir := tempPath("pytest")
	Expect(os.CopyFS(dir, os.DirFS("../docs/examples/pytest"))).To(Succeed())
	Expect(os.CopyFS(dir, os.DirFS("testdata/pytest"))).To(Succeed())
	return runTests(ctx, code, python, append([]string{"-m", "pytest", "--color=no", "-ra", dir}, args...)...)
}

// expectPytestResult checks the result in the report of a test.
func (r testRun) expectPytestResult(test string, want report.Result) {
	GinkgoHelper()
	paths := must(filepath.Glob(filepath.Join(r.temp, "*", "pytest-0", test+"_*0", "drill", "report.json")))
	Expect(paths).To(HaveLen(1), test)
	var stored report.Report
	Expect(json.Unmarshal(must(os.ReadFile(paths[0])), &stored)).To(Succeed())
	Expect(stored.Result()).To(Equal(want), test)
}

var _ = Describe("the pytest example", Label("nightly"), func() {
	It("passes its test, explains a failed one, and survives a skip and a fork", func(ctx SpecContext) {
		run := runPytest(ctx, 1, "-k", "not test_rare")
		for _, want := range []string{
			`FAILED \S*test_mistyped`, `Did you mean kill`, `FAILED \S*test_lock`, `1 leased key vanished: "/lock"`, `2 in the backup`,
			`2 failed, 2 passed, 1 skipped, \d+ deselected(, \d+ warnings?)? in`,
		} {
			Expect(run.output).To(MatchRegexp(want))
		}
		Expect(run.output).NotTo(ContainSubstring("NO VERDICT"))
		run.expectPytestResult("test_lock", report.Passed)
		run.expectPytestResult("test_fork", report.Passed)
	})

	It("cleans up after an expected failure, errors and an interrupt", func(ctx SpecContext) {
		run := runPytest(ctx, 2, "-k", "test_rare")
		for _, want := range []string{
			`ERROR \S*test_locked_out`, `has enabled authentication`, `ERROR \S*test_other_fixture`, `KeyboardInterrupt`,
			`2 passed, \d+ deselected, 1 xfailed, (\d+ warnings?, )?2 errors`,
		} {
			Expect(run.output).To(MatchRegexp(want))
		}
		run.expectPytestResult("test_xfail", report.Passed)
		run.expectPytestResult("test_other_fixture", report.Passed)
		run.expectPytestResult("test_interrupt", report.NoVerdict)
	})
})
