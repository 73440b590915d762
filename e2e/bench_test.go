package e2e

import (
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("a benchmark", Label("bench", "etcd", "smoke", "command:bench"), func() {
	It("prints every restore with its phases, draws a chart, and leaves nothing else behind", func(ctx SpecContext) {
		u := newUser()
		chart := filepath.Join(u.home, "time.svg")
		p := u.call("bench", "--sizes", "1MiB,2MiB", "--members", "1", "--count", "2", "--plot", chart)
		p.expectExit(ctx, 0)
		lines := strings.Split(strings.TrimSpace(string(p.Out.Contents())), "\n")
		const headerLines = 3                             // goos, goarch and cpu
		sizes := []string{"1MiB", "2MiB", "1MiB", "2MiB"} // one line per restore: --count repeats the list of sizes
		Expect(lines).To(HaveLen(headerLines + len(sizes)))
		Expect(lines[0]).To(HavePrefix("goos: "))
		for i, size := range sizes {
			Expect(lines[headerLines+i]).To(MatchRegexp(
				`^BenchmarkRestore/size=%s/members=1 1 \d+ ns/op .*\d+ check-ns \d+ restore-ns .*\d+ elect-ns .*\d+ first-write-ns`, size))
		}
		Expect(string(must(os.ReadFile(chart)))).To(ContainSubstring("<svg"))
		Expect(os.ReadDir(filepath.Join(u.home, ".drill"))).To(BeEmpty())
	})
})
